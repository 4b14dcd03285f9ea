version: "3.9"
services:
  a:
    image: busybox:latest
    foo: 1
