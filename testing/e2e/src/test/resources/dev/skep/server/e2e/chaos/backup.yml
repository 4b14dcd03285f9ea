apiVersion: skep.dev/v1
kind: Backup
metadata: {name: data}
spec:
  schedule: "*/2 * * * *"
  repository: {url: "@SHARED@/repository", secrets: {password: restic}}
  volumes: [shop_data, journal_data]
  retention: {last: 5}
  image: "@RESTIC_IMAGE@"
