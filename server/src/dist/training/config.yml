apiVersion: skep.dev/v1
kind: Config
metadata: {name: motd, labels: {team: a}}
spec: {content: hello}
