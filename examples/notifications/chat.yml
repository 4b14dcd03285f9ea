# Posts alerts to a chat channel. The URL is stored as a secret, because anyone who has it can post.
apiVersion: skep.dev/v1
kind: Notification
metadata:
  name: chat
spec:
  alerts: true
  url: "{{secret:chat-hook}}"
  body:
    text: "{{text}}"
