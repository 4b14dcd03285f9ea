# A comment.
password: hunter2
user: admin
strings:
    - ""
    - "true"
    - "no"
    - "0440"
    - "1.50"
    - 'a: b #c'
    - ' x '
    - "é\U0001F600"
    - "tab\there\e"
    - "null"
pem: |
    line 1
    line 2
values:
    # A comment in a list.
    - 5432
    - 1.5
    - true
    - null
    - 2026-01-02T00:00:00Z
    - -.inf
    - !!binary /wA=
    - name: nested
      empty: {}
public_unencrypted:
    # A public comment.
    - - text
      - "true"
      - "1.50"
      - ""
      - |-
        a
        b
      - 7
      - 1.5
      - 1e-07
      - 1e+21
      - false
      - null
      - .inf
      - 2026-01-02T00:00:00Z
