name: "@STACK@"
services:
  app:
    image: "@WEB_IMAGE@"
    entrypoint: [sh, -c, "@SCRIPT@"]
    stop_signal: SIGKILL
    network_mode: none
    # The unit of skepd lowers its score by this amount, which needs a capability that a test may lack.
    oom_score_adj: 900
    deploy:
      placement: {constraints: ["node.hostname == @NODE@"]}
      resources: {limits: {cpus: "0.5"}}
