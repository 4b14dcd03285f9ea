name: follower
x-skep:
  depends_on: [site]
services:
  app:
    image: "@FOLLOWED_IMAGE@"
    pull_policy: every_1m
    network_mode: none
    stop_signal: SIGKILL
