# A comment.
password: ENC[AES256_GCM,data:QHlz4ZcWNw==,iv:bpi+z+3lSSMLaZufc7zWxAOMWAmAAv7A6E9d4SWUMdQ=,tag:g432VBjHn1WoToHOieewJw==,type:str]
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
sops:
    age:
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBiN1JWZktMcXdIMFFROUVn
            UnhNazJEUUxFSzZCUzY0aVJYU291YnBPcGt3CnZ3NmVNRnp3MkhweS8xcTRxZ0Ry
            Y2YwL1gxZ0NNUGhwN3FiVGIveUxjNWsKLS0tIGxDbVh5K3orOGNyeU9xRUpGMDZv
            OFpnWUNPeVhuYjdOK0NWeTAzVU14N2cK+51ppxb3bLVXvXnue/glTA1szWvEw/9P
            fb5BLORa3HUBR8j8N1e6CeNwtN6d24Vv8tjgx8ctAAeiqyRzS8Wz9Q==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1rk0e03mt3xyjqgcrtrh62rak34vfrgt4j6s76us3fpk97f2atqyqgg7k56
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSB5cGxrVytIeHRQa1BQSG4r
            dUdzcHFSckJ2VFQvdmpIa2RzeXBQTFl6WUc0CnNBWExjaTFTZVFuOTR2bC91Y1Vy
            Q0ZwcHJ1SnFETnFJV0FKd1NjTnExSFEKLS0tIDhTWUpKbDhYUmRDaTc0cS9UQVlN
            TEg2TkJHU0ZlckNoS1gvSmJ3MHQ5TDQKUqsknjzkV0KzRxebVD1dpMccg6h5FqLC
            VcVl1++f40bv+Fmz3kybEn0kGIZ0282L/prunvSbdmhRhpNj6K8BOg==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1l62u5ftfwcn44dy5zu7x9j3pcrwkj6erzl6wethp82y6q8d629aqu2va7u
    encrypted_regex: ^password$
    lastmodified: "2026-12-27T09:19:51Z"
    mac: ENC[AES256_GCM,data:kiT/CzFSHhLyp4Qe+W4deQt4FFiM2ff68vmevgb2nhQVOqwjT9qVqUEDEWaeKaHILVsBcZuogUFy4rp+Cj28HwxAxiVbpI0nqk06Ob9V2Kxsl/PkNPT1Kpxj7aKqivwvlufc/fh9fpwrsWTOx97PimBMaApVcIlshzZZAxrEFic=,iv:RdA4fFGL4TqP4G0SxBjMxO0UmQ7VsLBZjM1nXkV8iFQ=,tag:rdonYpAS06cI+oqEpt16PQ==,type:str]
    mac_only_encrypted: true
    version: 3.13.1
