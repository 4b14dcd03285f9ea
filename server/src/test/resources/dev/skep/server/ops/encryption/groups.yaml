a: ENC[AES256_GCM,data:IA==,iv:PM/OUlhCi7BWTh+d9Nlhm0b8/DxTJmGKPDbVKKjgTUs=,tag:UE7FdEmOjdvK5gHLLpELLQ==,type:str]
sops:
    key_groups:
        - age:
            - enc: |
                -----BEGIN AGE ENCRYPTED FILE-----
                YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBoSHQ2TW9pNTFLVkkrVllZ
                NXVxQ2xralNha2hjSTd0bzBjZnQreGhjSnhRCmltbE9CNXZlWFFEZmV1TDNsNHVV
                ZTA4cENYL280c1pZTUlTekhlaTZaekkKLS0tIDVmRVh4Y1YwYmRGRGg5dXJZU3Fl
                d0RtZGthT0Q5cXZZVWVUNXpNUmRpVEEKOEZw3+f3ZovVsnTpzQF+gy3eyr3hIbYL
                vJHt2KOxkjFsKN+y0cw1+z9uYObLUxL9eCHCi0M+4uGN7jv/J3utX14=
                -----END AGE ENCRYPTED FILE-----
              recipient: age1l62u5ftfwcn44dy5zu7x9j3pcrwkj6erzl6wethp82y6q8d629aqu2va7u
          hc_vault: []
        - age:
            - enc: |
                -----BEGIN AGE ENCRYPTED FILE-----
                YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBVT1ZNMEszL25ZRzRjdlhv
                b0JFUW0yY2swTDg2UVJNb1kxVE1RNGtENXd3CnhyTTM3ZEhqRTZmWGxHb1dSeW1K
                ajZWN2Nhbm9INTJtR29UcmUrTkNnU0kKLS0tIFR4b3FmUkJXUWxRYnZjVG80V2Fv
                UVpuamsxR2I5L2tWc0RFYnJ0Y0QzQjgKC4UFjKFVoe4ldCYdR01Cu9woFlTvvc4z
                rG3jeCafCUBCrbby0osWgSPJXjZ53B4YRb+BFjJUYg2kKv2/BqurnEc=
                -----END AGE ENCRYPTED FILE-----
              recipient: age1rk0e03mt3xyjqgcrtrh62rak34vfrgt4j6s76us3fpk97f2atqyqgg7k56
          hc_vault: []
    lastmodified: "2026-12-27T09:19:52Z"
    mac: ENC[AES256_GCM,data:jXwSeFPcl2Hmd/UcOzNmDgg8ijTErbQtmuYEs9s6mGxu15dvsLFT0oEtEm1UHC/iJFZxUTaSsXursxKv65La/UdI/BHjZDxrb5WkJf8WHIqDPG1JOsEbvS2+ehQ9CFNbno9e/jJGalu3dj9tDA6V8NfZymLTEQqMzWTuobfoilw=,iv:TRfHO9HyzhcXfPLjLQNlpM7c9Ix0cZ3FZfYXtM9I5ws=,tag:5Qm8/KoCcnH3IGuqJJk4iw==,type:str]
    shamir_threshold: 2
    unencrypted_suffix: _unencrypted
    version: 3.13.1
