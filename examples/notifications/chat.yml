# Posts events to a chat channel. The URL is stored as a secret, because anyone who has it can post.
apiVersion: skep.dev/v1
kind: Notification
metadata:
  name: chat
spec:
  url: "{{secret:chat-hook}}"
  reasons: [Stack*, Update*, Rollback*, Node*]
  body:
    text: "*{{name}}*: {{message}}"
