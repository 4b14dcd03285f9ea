# Manages Swarm objects with Ansible's community.docker collection. A second run must report no changes.
- hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: /usr/bin/python3
  module_defaults:
    group/community.docker.docker:
      docker_host: "{{ lookup('env', 'DOCKER_HOST') }}"
  tasks:
    - community.docker.docker_swarm: {state: present, task_history_retention_limit: 4}
    - community.docker.docker_swarm_info: {nodes: true}
      register: swarm
    - community.docker.docker_node:
        hostname: "{{ swarm.nodes[0].ID }}"
        labels: {by: ansible}
        labels_state: merge
    - community.docker.docker_network: {name: an-net, driver: overlay, attachable: true}
    - community.docker.docker_secret: {name: an-secret, data: hidden}
    - community.docker.docker_config: {name: an-config, data: shown}
    - community.docker.docker_swarm_service:
        name: an-web
        image: "{{ lookup('env', 'IMAGE') }}"
        replicas: 2
        env: {GREETING: hello}
        labels: {by: ansible}
        networks: [an-net]
        secrets: [{secret_name: an-secret}]
        configs: [{config_name: an-config, filename: /an-config}]
        publish: [{published_port: 18083, target_port: 80}]
        limits: {memory: 64M}
        update_config: {parallelism: 1, delay: 1s, order: start-first}
        restart_config: {condition: any, delay: 2s}
    - community.docker.docker_stack: {name: an-stack, compose: ["{{ playbook_dir }}/stack.yml"]}
