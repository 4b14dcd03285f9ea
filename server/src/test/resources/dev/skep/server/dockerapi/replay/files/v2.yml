services:
  a:
    image: busybox
