# Sends alerts by email, with STARTTLS on port 587.
apiVersion: skep.dev/v1
kind: Notification
metadata:
  name: mail
spec:
  email:
    host: smtp.example.com
    username: skep@example.com
    password: smtp-password # The name of a secret.
    from: skep@example.com
    to: [ops@example.com]
