services:
  a:
    image: busybox
  b:
    image: busybox
