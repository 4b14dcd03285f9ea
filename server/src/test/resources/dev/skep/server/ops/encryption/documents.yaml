a: ENC[AES256_GCM,data:1j+akzuCBA==,iv:Kh5K8U0Mj+aFiLJWfT9g2l8o89zl0JMQxCzdTALeGus=,tag:PhSsTMiMJo8fdcX3I/RRLA==,type:str]
sops:
    age:
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBHTjFuOWRWZmpSbW1VcWVp
            UXl6cDNqcDZDMkpZVFlnaVZJYVc4T2VLbVNRCm9tNVJpa2I3NEsrcVgwamdWN3ZR
            R0ErQitZbzRPZ0tXZGpWQU04d1RGcEkKLS0tICtnLy9tMjVUbDgvanFsOGlQUHVG
            OWVFKzgzSU00dm5nZUN5aUdEbmRrTXcKlPjR+aeyEyx/sH0Uyh2YVBhGs0owVFWU
            DXNiAOaG18uhNTXBIjXNZtmKkkCNv4hF1M7fgJtxSsnlc3JrcYHmlg==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1rk0e03mt3xyjqgcrtrh62rak34vfrgt4j6s76us3fpk97f2atqyqgg7k56
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBueGRxd2lYb3Flc05RT3NU
            L2hPUnpBRkV6ZjhlWTFFV0JrZ0Vkdm9zZFRzCi9wb0w1OTQ3dUxwMDlpdnpWVW81
            andwM2JQcTRvR1NNa0xOVndBT0pWc28KLS0tIFlhMlNLMUxGNVE0QnR3Vm95V1lZ
            YnRIMk1nNWZvWTVQdFRkbzhmYmJiSGMKLJs5I5Wuqp/kD8HUHrewpYeliBFDKXSO
            gIMKrc5Z8ZsZXmKvyaVXAiFUwLHl17NxJ1ZkCYqXY3Eeqk4wvBqG4Q==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1l62u5ftfwcn44dy5zu7x9j3pcrwkj6erzl6wethp82y6q8d629aqu2va7u
    lastmodified: "2026-12-27T09:19:52Z"
    mac: ENC[AES256_GCM,data:igsYVq1WLheszAuiBB3/87oUloPF1WBaDiOTCQQLx/RwqClt9K7R277HojHqcCYGtsFxCih9gVpMMwI6W7wG6Q0vDPL8b8Ycuzy7woxe+wG2mw0uav1B1SzFavcqonpDM0xWWRB4Fzquy7mP1qCd/a4ES68pX9GhWIBmnK8JWRA=,iv:uy6R4TrGfXo6O+bkThA2s/GPV2If81vqI5si1jtY6rI=,tag:uLDj4mSMRKpCAuDTielo5Q==,type:str]
    unencrypted_suffix: _unencrypted
    version: 3.13.1
---
b: ENC[AES256_GCM,data:Fw==,iv:Myyf20QtXJLk1KEj2P0hKx64QDKjfGqkcaxBwGk4WyA=,tag:kwKURSV9E3E1pESPNxQDHg==,type:str]
sops:
    age:
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBHTjFuOWRWZmpSbW1VcWVp
            UXl6cDNqcDZDMkpZVFlnaVZJYVc4T2VLbVNRCm9tNVJpa2I3NEsrcVgwamdWN3ZR
            R0ErQitZbzRPZ0tXZGpWQU04d1RGcEkKLS0tICtnLy9tMjVUbDgvanFsOGlQUHVG
            OWVFKzgzSU00dm5nZUN5aUdEbmRrTXcKlPjR+aeyEyx/sH0Uyh2YVBhGs0owVFWU
            DXNiAOaG18uhNTXBIjXNZtmKkkCNv4hF1M7fgJtxSsnlc3JrcYHmlg==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1rk0e03mt3xyjqgcrtrh62rak34vfrgt4j6s76us3fpk97f2atqyqgg7k56
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBueGRxd2lYb3Flc05RT3NU
            L2hPUnpBRkV6ZjhlWTFFV0JrZ0Vkdm9zZFRzCi9wb0w1OTQ3dUxwMDlpdnpWVW81
            andwM2JQcTRvR1NNa0xOVndBT0pWc28KLS0tIFlhMlNLMUxGNVE0QnR3Vm95V1lZ
            YnRIMk1nNWZvWTVQdFRkbzhmYmJiSGMKLJs5I5Wuqp/kD8HUHrewpYeliBFDKXSO
            gIMKrc5Z8ZsZXmKvyaVXAiFUwLHl17NxJ1ZkCYqXY3Eeqk4wvBqG4Q==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1l62u5ftfwcn44dy5zu7x9j3pcrwkj6erzl6wethp82y6q8d629aqu2va7u
    lastmodified: "2026-12-27T09:19:52Z"
    mac: ENC[AES256_GCM,data:igsYVq1WLheszAuiBB3/87oUloPF1WBaDiOTCQQLx/RwqClt9K7R277HojHqcCYGtsFxCih9gVpMMwI6W7wG6Q0vDPL8b8Ycuzy7woxe+wG2mw0uav1B1SzFavcqonpDM0xWWRB4Fzquy7mP1qCd/a4ES68pX9GhWIBmnK8JWRA=,iv:uy6R4TrGfXo6O+bkThA2s/GPV2If81vqI5si1jtY6rI=,tag:uLDj4mSMRKpCAuDTielo5Q==,type:str]
    unencrypted_suffix: _unencrypted
    version: 3.13.1
