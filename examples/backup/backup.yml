apiVersion: skep.dev/v1
kind: Backup
metadata:
  name: nightly
spec:
  schedule: "0 3 * * *"
  timezone: Europe/Berlin
  repository:
    url: s3:https://s3.example.com/backups/notes
    secrets:
      password: restic-password
      accessKeyId: s3-key-id
      secretAccessKey: s3-key
  volumes: ["notes_*"]
  retention: {last: 3, daily: 7, weekly: 4}
  verify: {schedule: "0 5 * * 0"}
