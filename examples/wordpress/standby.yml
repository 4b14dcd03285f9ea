# Keeps a copy of the posts and the files on a second node.
#
#   skep apply -f examples/wordpress/stack.yml -f examples/wordpress/standby.yml --wait
services:
  blog:
    x-skep: {standby: {every: 15s}}
  db:
    x-skep: {standby: {every: 15s}}
