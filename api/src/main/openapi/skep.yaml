openapi: 3.1.0
info:
  title: skep
  version: "1"
  summary: The native HTTP API of skepd.
  description: |
    The API is served on the local Unix socket, `/run/skep/skep.sock`. Any user who can open the socket can manage the
    cluster. Managers also serve the API on port 2377 with TLS, to clients that send an access token in the header
    `Authorization: Bearer TOKEN`, or that present the client certificate of a token or a manager.

    Reads return the state of the manager that handles the request, which may lag slightly behind the leader. With
    `fresh=true`, the manager first synchronizes with the leader, and the request fails if there is no quorum. With
    `change=REVISION`, the manager synchronizes only if it has not applied that commit yet. The `Skep-Revision` response
    header contains the revision of the returned state. A watch that starts `after` this revision misses no changes.

    Every error response has an `ErrorResponse` body with a machine-readable `code` and a human-readable `message`. The
    API uses these status codes for errors:

    - 400: The request is invalid.
    - 401: The token is malformed, revoked, expired, or from another cluster.
    - 403: The request is not allowed.
    - 404: The object or route does not exist.
    - 409: The request conflicts with the cluster state.
    - 410: The requested revision is no longer in the history.
    - 413: The request body is too large.
    - 422: A manifest is invalid.
    - 429: The client has too many failed authentications, sign-ins, or open connections.
    - 500: An internal error occurred.
    - 501: The feature is not supported yet.
    - 502: An identity provider is unavailable.
    - 503: This node is not a manager, is locked, has no quorum, or is still loading the cluster state.
    - 504: The request timed out, or its outcome is unknown.

    Fields may be added but are never removed, so clients must ignore unknown fields. The content of secrets is never
    returned.
  license:
    name: Apache-2.0
    identifier: Apache-2.0
servers:
  - url: http://localhost/skep/v1
    description: The local Unix socket. The hostname is ignored.
tags:
  - name: swarm
    description: Manage this node's cluster membership. Available on every node.
  - name: stacks
  - name: services
  - name: jobs
    description: Manage the jobs that run on a schedule or on request.
  - name: containers
    description: Access the containers of tasks on any node. Every access is recorded in the manager's daemon log.
  - name: nodes
  - name: usage
    description: >-
      Monitor CPU, memory, and network usage. Each node samples its tasks every 10 seconds and keeps one hour of
      history.
  - name: sets
    description: Apply a set of manifests atomically, and inspect the cluster settings.
  - name: networks
  - name: volumes
    description: Manage the named local volumes of all nodes.
  - name: secrets
  - name: configs
  - name: policies
  - name: notifications
  - name: backups
    description: Run and inspect scheduled backups.
  - name: gitsources
    description: Manage the Git repositories that the leader applies to the cluster.
  - name: ingress
    description: Read the settings of the proxy that serves all routes.
  - name: routes
    description: The HTTP routes that the proxy serves, and their certificates.
  - name: decryption-keys
    description: Manage the keys with which managers decrypt the secrets in manifests.
  - name: images
    description: Store images on the nodes, without a registry.
  - name: registries
    description: Manage the registry credentials that nodes use to pull images.
  - name: tokens
    description: Manage the access tokens of remote clients. Only for administrators.
  - name: sign-in
    description: >-
      Obtain a session from an identity provider. Managers serve these requests on port 2377, without authentication.
      The body can be at most 32 KiB, and the rate is limited for each client address.
  - name: audit
    description: Read the audit log. Only for administrators.
  - name: watch
  - name: logs
paths:
  /info:
    get:
      tags: [swarm]
      operationId: getInfo
      summary: Get daemon and cluster information
      responses:
        "200":
          description: The daemon status.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/DaemonInfo" }
        default: { $ref: "#/components/responses/Error" }
  /whoami:
    get:
      tags: [swarm]
      operationId: getIdentity
      summary: Get the client's name and rights
      responses:
        "200":
          description: The client's identity.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/IdentityView" }
        default: { $ref: "#/components/responses/Error" }
  /status:
    get:
      tags: [swarm]
      operationId: getStatus
      summary: Get a summary of the cluster's health
      description: Succeeds without a quorum, and then reports this manager's last known state.
      responses:
        "200":
          description: The status.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/StatusView" }
        default: { $ref: "#/components/responses/Error" }
  /node/status:
    get:
      tags: [swarm]
      operationId: getNodeStatus
      summary: Get this node's disks and certificates
      description: Managers call this route on each node to build the cluster's status.
      responses:
        "200":
          description: The status.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/NodeStatusView" }
        default: { $ref: "#/components/responses/Error" }
  /node/http-proxy:
    get:
      tags: [swarm]
      operationId: getNodeHttpProxy
      summary: Get this node's HTTP proxy
      description: Managers call this route before they run a helper container on the node.
      responses:
        "200":
          description: The proxy.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/HttpProxyView" }
        default: { $ref: "#/components/responses/Error" }
  /swarm/init:
    post:
      tags: [swarm]
      operationId: initSwarm
      summary: Initialize a new cluster
      description: Creates a cluster with this node as its first manager.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/SwarmInitRequest" }
      responses:
        "200":
          description: The cluster was created.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/SwarmInitRequestResponse" }
        default: { $ref: "#/components/responses/Error" }
  /swarm/join:
    post:
      tags: [swarm]
      operationId: joinSwarm
      summary: Join an existing cluster
      description: The join token determines whether the node joins as a worker or as a manager.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/SwarmJoinRequest" }
      responses:
        "200":
          description: The node joined the cluster.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/SwarmJoinRequestResponse" }
        default: { $ref: "#/components/responses/Error" }
  /swarm/update:
    post:
      tags: [swarm]
      operationId: updateSwarm
      summary: Update the cluster settings
      description: Available on managers only.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/SwarmUpdateRequest" }
      responses:
        "200":
          description: The settings were updated.
          content:
            application/json:
              schema: { type: object }
        default: { $ref: "#/components/responses/Error" }
  /swarm/dashboard:
    get:
      tags: [swarm]
      operationId: getDashboard
      summary: Get the addresses and status of the dashboard
      description: Waits up to 10 seconds for each manager to apply the current settings. Available on managers only.
      responses:
        "200":
          description: The status on each manager, or an empty list if the dashboard is off.
          content:
            application/json:
              schema:
                type: array
                items: { $ref: "#/components/schemas/DashboardView" }
        default: { $ref: "#/components/responses/Error" }
  /swarm/ca:
    get:
      tags: [swarm]
      operationId: getCa
      summary: Get the root CA and the progress of its rotation
      description: Available on managers only.
      parameters:
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The root CA.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/CaView" }
        default: { $ref: "#/components/responses/Error" }
  /swarm/ca/rotate:
    post:
      tags: [swarm]
      operationId: rotateCa
      summary: Start a rotation of the root CA
      description: Available on managers only. The rotation continues in the background.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/CaViewRotateRequest" }
      responses:
        "200":
          description: The rotation has started.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/CaView" }
        default: { $ref: "#/components/responses/Error" }
  /swarm/ca/finish:
    post:
      tags: [swarm]
      operationId: finishCaRotation
      summary: Finish the rotation without the nodes that are down
      description: Available on managers only. The excluded nodes must join the cluster again.
      responses:
        "200":
          description: The rotation has finished.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/CaView" }
        default: { $ref: "#/components/responses/Error" }
  /swarm/ca/recover:
    post:
      tags: [swarm]
      operationId: recoverCertificates
      summary: Accept expired node certificates for a limited time
      description: Applies only to the node that serves the request, and does not require a quorum.
      responses:
        "200":
          description: The node accepts expired certificates.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/CaViewRecovery" }
        default: { $ref: "#/components/responses/Error" }
  /swarm/leave:
    post:
      tags: [swarm]
      operationId: leaveSwarm
      summary: Leave the cluster
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/SwarmLeaveRequest" }
      responses:
        "200":
          description: The node left the cluster.
          content:
            application/json:
              schema: { type: object }
        default: { $ref: "#/components/responses/Error" }
  /swarm/unlock:
    post:
      tags: [swarm]
      operationId: unlockSwarm
      summary: Unlock this manager
      description: Waits up to 10 seconds for the manager to load the cluster state. Wrong keys are rate-limited.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/UnlockKeyViewRequest" }
      responses:
        "200":
          description: The manager is unlocked.
          content:
            application/json:
              schema: { type: object }
        default: { $ref: "#/components/responses/Error" }
  /swarm/unlock-key:
    get:
      tags: [swarm]
      operationId: getUnlockKey
      summary: Get the unlock key
      description: Available on managers only.
      responses:
        "200":
          description: The unlock key.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/UnlockKeyView" }
        default: { $ref: "#/components/responses/Error" }
    post:
      tags: [swarm]
      operationId: setUnlockKey
      summary: Turn autolock on or rotate the unlock key
      description: The client generates the key, so that a lost response cannot lock it out.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/UnlockKeyViewRequest" }
      responses:
        "200":
          description: The new unlock key.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/UnlockKeyView" }
        default: { $ref: "#/components/responses/Error" }
    delete:
      tags: [swarm]
      operationId: deleteUnlockKey
      summary: Turn autolock off
      description: The managers decrypt their key files.
      responses:
        "200":
          description: Autolock is off.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/UnlockKeyView" }
        default: { $ref: "#/components/responses/Error" }
  /swarm/reconnect:
    post:
      tags: [swarm]
      operationId: reconnectSwarm
      summary: Reconnect this node after an address has changed
      description: The node keeps its ID and its containers. Nothing changes unless the manager accepts the node.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/SwarmReconnectRequest" }
      responses:
        "200":
          description: The node has a session with the leader. The property `address` is its advertised address.
          content:
            application/json:
              schema: { type: object }
        default: { $ref: "#/components/responses/Error" }
  /swarm/start-pinned:
    post:
      tags: [swarm]
      operationId: startPinnedTasks
      summary: Start this node's pinned tasks without a leader
      description: Starts the tasks in `waitingPinnedTasks` of `/info`. If one of their volumes is in use on another node, both copies accept writes.
      responses:
        "200":
          description: The names of the tasks that are starting.
          content:
            application/json:
              schema: { type: array, items: { type: string } }
        default: { $ref: "#/components/responses/Error" }
  /backup:
    post:
      tags: [swarm]
      operationId: createBackup
      summary: Create an encrypted backup
      description: Available on managers that have a quorum. After a failure, the connection is closed mid-response.
      parameters:
        - name: recipient
          in: query
          required: true
          description: The age public keys to encrypt to.
          schema: { type: array, minItems: 1, maxItems: 20, items: { type: string } }
      responses:
        "200":
          description: The backup, as an age file.
          content: { application/octet-stream: {} }
        default: { $ref: "#/components/responses/Error" }
    put:
      tags: [swarm]
      operationId: restoreBackup
      summary: Start a cluster from a backup
      description: Available on nodes that are not part of a cluster.
      parameters:
        - name: advertiseAddress
          in: query
          description: The address advertised to other nodes. The host must have it, unless `listenAddress` is set.
          schema: { type: string }
        - name: listenAddress
          in: query
          description: The listen address for the API and agent sessions.
          schema: { type: string }
        - name: dataPathAddress
          in: query
          description: The address or interface for overlay traffic.
          schema: { type: string }
        - name: availability
          in: query
          description: This node's availability.
          schema: { type: string, enum: [active, pause, drain] }
        - name: reconnectSeconds
          in: query
          description: How long to wait for workers before replacing their tasks.
          schema: { type: integer, minimum: 0, default: 3600 }
        - name: force
          in: query
          description: Whether to restore even if a manager in the backup is still running.
          schema: { type: boolean }
        - name: test
          in: query
          description: Whether to delete the notifications, suspend the Git sources, and drain this node by default.
          schema: { type: boolean }
        - name: keepTokens
          in: query
          description: Whether the backup's tokens, sessions, and join tokens stay valid.
          schema: { type: boolean }
      requestBody:
        required: true
        description: The decrypted content of a backup file.
        content: { application/octet-stream: {} }
      responses:
        "200":
          description: This node is the only manager of the restored cluster.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/RestoreView" }
        default: { $ref: "#/components/responses/Error" }
  /swarm/join-token:
    get:
      tags: [swarm]
      operationId: getJoinToken
      summary: Get a join token
      description: Available on managers only.
      parameters:
        - name: role
          in: query
          description: "The role that the token grants: `worker` (the default) or `manager`."
          schema: { type: string, enum: [worker, manager] }
      responses:
        "200":
          description: The join token.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/JoinToken" }
        default: { $ref: "#/components/responses/Error" }
    post:
      tags: [swarm]
      operationId: rotateJoinToken
      summary: Rotate a join token
      description: Creates a new token and invalidates the old one.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/JoinTokenRotateRequest" }
      responses:
        "200":
          description: The new join token.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/JoinToken" }
        default: { $ref: "#/components/responses/Error" }
  /stacks:
    get:
      tags: [stacks]
      operationId: listStacks
      summary: List stacks
      parameters:
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The list of stacks.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/StackView" } }
        default: { $ref: "#/components/responses/Error" }
  /removed-stacks:
    get:
      tags: [stacks]
      operationId: listRemovedStacks
      summary: List the removed stacks that can be restored
      parameters:
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The list of removed stacks.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/StackViewRemoved" } }
        default: { $ref: "#/components/responses/Error" }
  /stacks/{name}:
    get:
      tags: [stacks]
      operationId: inspectStack
      summary: Inspect a stack
      parameters:
        - $ref: "#/components/parameters/StackName"
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The stack and its manifest.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/StackViewDetail" }
        default: { $ref: "#/components/responses/Error" }
    post:
      tags: [stacks]
      operationId: applyStack
      summary: Create or update a stack
      description: >-
        Applies the stack's files atomically. Applying the same files again changes nothing. Objects that are no longer
        in the files are removed unless `noPrune` is set. With `dryRun`, the response lists every change field by field,
        and nothing is applied. The request body is limited to 32 MiB.
      parameters:
        - $ref: "#/components/parameters/StackName"
        - $ref: "#/components/parameters/Force"
        - $ref: "#/components/parameters/AbandonVolume"
        - $ref: "#/components/parameters/IgnoreBudget"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/ApplyRequest" }
      responses:
        "200": { $ref: "#/components/responses/Changes" }
        default: { $ref: "#/components/responses/Error" }
    delete:
      tags: [stacks]
      operationId: removeStack
      summary: Remove a stack
      description: >-
        Removes the stack and all objects that belong to it. A rollback can restore it for 7 days. The report lists the
        volumes that remain as `kept`.
      parameters:
        - $ref: "#/components/parameters/StackName"
        - $ref: "#/components/parameters/Force"
        - name: purge
          in: query
          description: Keep no copy of the stack, or delete the copy of a stack that was removed earlier.
          schema: { type: boolean, default: false }
      responses:
        "200":
          description: The stack was removed.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ChangeReport" }
        default: { $ref: "#/components/responses/Error" }
  /stacks/{name}/revisions:
    get:
      tags: [stacks]
      operationId: listStackRevisions
      summary: List the revisions of a stack
      description: >-
        Returns the last 10 revisions, or fewer if their manifests are large. An apply that changes nothing does not
        create a revision.
      parameters:
        - $ref: "#/components/parameters/StackName"
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The list of revisions, oldest first.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/StackViewRevision" } }
        default: { $ref: "#/components/responses/Error" }
  /stacks/{name}/rollback:
    post:
      tags: [stacks]
      operationId: rollbackStack
      summary: Roll back a stack
      description: >-
        Atomically restores the stack's services and networks, and the content of its secrets and configs, from an
        earlier revision. The rollback creates a new revision. The request is rejected if the target revision is no
        longer in the history, or if `to` is 0 and no earlier revision has converged. It requires `force` if the
        self-healing of a Git source would undo it. If the stack was removed, the request restores its last state, and
        `to` must be 0.
      parameters:
        - $ref: "#/components/parameters/StackName"
        - $ref: "#/components/parameters/Force"
        - $ref: "#/components/parameters/AbandonVolume"
        - $ref: "#/components/parameters/IgnoreBudget"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/StackViewRollbackRequest" }
      responses:
        "200": { $ref: "#/components/responses/Changes" }
        default: { $ref: "#/components/responses/Error" }
  /stacks/{name}/services:
    get:
      tags: [stacks]
      operationId: listStackServices
      summary: List the services of a stack
      parameters:
        - $ref: "#/components/parameters/StackName"
        - $ref: "#/components/parameters/Fresh"
        - $ref: "#/components/parameters/Change"
        - $ref: "#/components/parameters/Scaling"
      responses:
        "200":
          description: The list of services.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/ServiceView" } }
        default: { $ref: "#/components/responses/Error" }
  /stacks/{name}/progress:
    get:
      tags: [stacks]
      operationId: getStackProgress
      summary: Get the progress of the services of a stack
      parameters:
        - $ref: "#/components/parameters/StackName"
        - $ref: "#/components/parameters/Fresh"
        - $ref: "#/components/parameters/Change"
        - $ref: "#/components/parameters/Scaling"
      responses:
        "200":
          description: The progress of each service, sorted by name.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/ProgressView" } }
        default: { $ref: "#/components/responses/Error" }
  /stacks/{name}/tasks:
    get:
      tags: [stacks]
      operationId: listStackTasks
      summary: List the tasks of a stack
      parameters:
        - $ref: "#/components/parameters/StackName"
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The list of tasks.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/TaskView" } }
        default: { $ref: "#/components/responses/Error" }
  /services:
    get:
      tags: [services]
      operationId: listServices
      summary: List services
      parameters:
        - name: stack
          in: query
          description: Return only the services of this stack.
          schema: { type: string }
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The list of services.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/ServiceView" } }
        default: { $ref: "#/components/responses/Error" }
    post:
      tags: [services]
      operationId: createService
      summary: Create a service
      description: Creates a standalone service, which is not defined in any stack's files.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/ServiceViewCreateRequest" }
      responses:
        "200":
          description: The service was created.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ChangeReport" }
        default: { $ref: "#/components/responses/Error" }
  /services/{ref}:
    get:
      tags: [services]
      operationId: inspectService
      summary: Inspect a service
      parameters:
        - $ref: "#/components/parameters/ServiceRef"
        - $ref: "#/components/parameters/Fresh"
        - $ref: "#/components/parameters/Change"
        - $ref: "#/components/parameters/Scaling"
      responses:
        "200":
          description: The service and its spec.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ServiceViewDetail" }
        default: { $ref: "#/components/responses/Error" }
    patch:
      tags: [services]
      operationId: updateService
      summary: Update a service
      description: The update is applied to the spec that the service has at commit time.
      parameters:
        - $ref: "#/components/parameters/ServiceRef"
        - $ref: "#/components/parameters/Force"
        - $ref: "#/components/parameters/AbandonVolume"
        - $ref: "#/components/parameters/IgnoreBudget"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/ServiceViewUpdateRequest" }
      responses:
        "200":
          description: The service was updated.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ChangeReport" }
        default: { $ref: "#/components/responses/Error" }
    delete:
      tags: [services]
      operationId: removeService
      summary: Remove a service
      description: The service's tasks are stopped in the background.
      parameters:
        - $ref: "#/components/parameters/ServiceRef"
      responses:
        "200":
          description: The service was removed.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ChangeReport" }
        default: { $ref: "#/components/responses/Error" }
  /services/{ref}/progress:
    get:
      tags: [services]
      operationId: getServiceProgress
      summary: Get the progress of a service
      parameters:
        - $ref: "#/components/parameters/ServiceRef"
        - $ref: "#/components/parameters/Fresh"
        - $ref: "#/components/parameters/Change"
        - $ref: "#/components/parameters/Scaling"
      responses:
        "200":
          description: The progress of the service.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ProgressView" }
        default: { $ref: "#/components/responses/Error" }
  /services/{ref}/tasks:
    get:
      tags: [services]
      operationId: listServiceTasks
      summary: List the tasks of a service
      parameters:
        - $ref: "#/components/parameters/ServiceRef"
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The list of tasks, including terminated tasks.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/TaskView" } }
        default: { $ref: "#/components/responses/Error" }
  /services/{ref}/scale:
    post:
      tags: [services]
      operationId: scaleService
      summary: Scale a service
      parameters:
        - $ref: "#/components/parameters/ServiceRef"
        - $ref: "#/components/parameters/Force"
        - $ref: "#/components/parameters/AbandonVolume"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/ServiceViewScaleRequest" }
      responses:
        "200":
          description: The service was scaled.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ServiceViewScaleResponse" }
        default: { $ref: "#/components/responses/Error" }
  /services/{ref}/placement:
    get:
      tags: [services]
      operationId: getServicePlacement
      summary: Explain the placement of a service's first waiting or misplaced slot, or else of its first slot
      parameters:
        - $ref: "#/components/parameters/ServiceRef"
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The rank or rejection of each node.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/PlacementView" }
        default: { $ref: "#/components/responses/Error" }
  /services/{ref}/rebalance:
    get:
      tags: [services]
      operationId: getRebalance
      summary: Get the status of a service's latest rebalance
      parameters:
        - $ref: "#/components/parameters/ServiceRef"
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The status and the moves that have not started yet.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/RebalanceView" }
        default: { $ref: "#/components/responses/Error" }
    post:
      tags: [services]
      operationId: rebalanceService
      summary: Spread the tasks of a service evenly across the nodes
      parameters:
        - $ref: "#/components/parameters/ServiceRef"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/RebalanceViewStartRequest" }
      responses:
        "200":
          description: The planned moves. Unless this is a dry run, the services that have moves are being rebalanced.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/RebalanceViewStartResponse" }
        default: { $ref: "#/components/responses/Error" }
  /rebalance:
    post:
      tags: [services]
      operationId: rebalanceAllServices
      summary: Rebalance all replicated services
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/RebalanceViewStartRequest" }
      responses:
        "200":
          description: The planned moves. Unless this is a dry run, the services that have moves are being rebalanced.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/RebalanceViewStartResponse" }
        default: { $ref: "#/components/responses/Error" }
  /services/{ref}/promote:
    post:
      tags: [services]
      operationId: promoteService
      summary: Promote the canary of a service
      description: >-
        The update continues after a last comparison of the error rates. The request fails if there is no canary, or
        if the canary has failed.
      parameters:
        - $ref: "#/components/parameters/ServiceRef"
      responses:
        "200":
          description: The promotion was committed.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ChangeReport" }
        default: { $ref: "#/components/responses/Error" }
  /services/{ref}/rollback:
    post:
      tags: [services]
      operationId: rollbackService
      summary: Roll back a service to its previous spec
      parameters:
        - $ref: "#/components/parameters/ServiceRef"
        - $ref: "#/components/parameters/Force"
        - $ref: "#/components/parameters/AbandonVolume"
        - $ref: "#/components/parameters/IgnoreBudget"
      responses:
        "200":
          description: The rollback was committed.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ChangeReport" }
        default: { $ref: "#/components/responses/Error" }
  /services/{ref}/update-image:
    post:
      tags: [services]
      operationId: updateServiceImage
      summary: Update a service to the current digest of its image tag
      description: >-
        The services of its stack that share the tag change with it. The settings of `x-skep.image_update` do not apply.
      parameters:
        - $ref: "#/components/parameters/ServiceRef"
        - $ref: "#/components/parameters/IgnoreBudget"
      responses:
        "200":
          description: The update was committed, or the services already have the image.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ChangeReport" }
        default: { $ref: "#/components/responses/Error" }
  /outdated-images:
    get:
      tags: [services]
      operationId: listOutdatedImages
      summary: List the services whose image tag has moved
      description: Queries the registries, which takes at most 20 seconds. A result can be 5 seconds old.
      parameters:
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The outdated services, and those whose tag could not be checked.
          content:
            application/json:
              schema:
                type: array
                items: { $ref: "#/components/schemas/OutdatedImageView" }
        default: { $ref: "#/components/responses/Error" }
  /tasks:
    get:
      tags: [services]
      operationId: listTasks
      summary: List tasks
      parameters:
        - name: node
          in: query
          description: Return only the tasks on this node. Use `self` for the node that handles the request.
          schema: { type: string }
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The list of tasks.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/TaskView" } }
        default: { $ref: "#/components/responses/Error" }
  /tasks/{ref}:
    get:
      tags: [services]
      operationId: inspectTask
      summary: Inspect a task
      parameters:
        - name: ref
          in: path
          required: true
          description: The ID, unique ID prefix, or name of the task. A name selects the newest task of a slot.
          schema: { type: string }
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The task.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/TaskView" }
        default: { $ref: "#/components/responses/Error" }
  /tasks/{ref}/placement:
    get:
      tags: [services]
      operationId: getTaskPlacement
      summary: Explain the placement of a task's slot
      parameters:
        - name: ref
          in: path
          required: true
          description: The ID, unique ID prefix, or name of the task. A name selects the newest task of a slot.
          schema: { type: string }
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The rank or rejection of each node.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/PlacementView" }
        default: { $ref: "#/components/responses/Error" }
  /tasks/{ref}/failure:
    get:
      tags: [services]
      operationId: inspectTaskFailure
      summary: Get the cause of a task's failure
      description: >-
        Reads the last log lines and the health check output from the task's node. If the node does not provide them
        within 5 seconds, the response contains the task's error and a note.
      parameters:
        - name: ref
          in: path
          required: true
          description: The ID or unique ID prefix of the task.
          schema: { type: string }
      responses:
        "200":
          description: The cause of the failure.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/TaskFailureView" }
        default: { $ref: "#/components/responses/Error" }
  /tasks/{ref}/exec:
    post:
      tags: [containers]
      operationId: createExec
      summary: Create an exec instance
      description: >-
        Prepares a command to run in a task's container. The command starts when a client opens its connection.
      parameters:
        - $ref: "#/components/parameters/TaskId"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/ExecRequest" }
      responses:
        "200":
          description: The exec instance was created.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ExecView" }
        default: { $ref: "#/components/responses/Error" }
  /tasks/{ref}/exec/{exec}:
    get:
      tags: [containers]
      operationId: inspectExec
      summary: Inspect an exec instance
      parameters:
        - $ref: "#/components/parameters/TaskId"
        - $ref: "#/components/parameters/ExecId"
      responses:
        "200":
          description: The status of the command, including its exit code if it has exited.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ExecView" }
        default: { $ref: "#/components/responses/Error" }
  /tasks/{ref}/exec/{exec}/start:
    post:
      tags: [containers]
      operationId: startExec
      summary: Start an exec instance
      description: >-
        The request, the response, and the resulting stream are the same as for `POST /exec/{id}/start` in the Docker
        Engine API.
      parameters:
        - $ref: "#/components/parameters/TaskId"
        - $ref: "#/components/parameters/ExecId"
      responses:
        "101":
          description: The connection was upgraded to a bidirectional stream.
        default: { $ref: "#/components/responses/Error" }
  /node/exec/{exec}/start:
    post:
      tags: [containers]
      operationId: startLocalExec
      summary: Start an exec instance on this node
      description: >-
        Starts a command in a container on this node. Also available on workers. If the connection closes while a
        command with a terminal is still running, the command and the terminal's foreground processes receive SIGHUP,
        followed by SIGKILL after 10 seconds.
      parameters:
        - $ref: "#/components/parameters/ExecId"
      responses:
        "101":
          description: The connection was upgraded to a bidirectional stream.
        default: { $ref: "#/components/responses/Error" }
  /tasks/{ref}/exec/{exec}/terminal:
    get:
      tags: [containers]
      operationId: openExecTerminal
      summary: Start an exec instance over a WebSocket
      description: >-
        Starts a command that has a terminal. The WebSocket messages carry the terminal's input and output. This
        endpoint is intended for browsers.
      parameters:
        - $ref: "#/components/parameters/TaskId"
        - $ref: "#/components/parameters/ExecId"
        - $ref: "#/components/parameters/TerminalHeight"
        - $ref: "#/components/parameters/TerminalWidth"
      responses:
        "101":
          description: The connection was upgraded to a WebSocket.
        default: { $ref: "#/components/responses/Error" }
  /tasks/{ref}/exec/{exec}/resize:
    post:
      tags: [containers]
      operationId: resizeExec
      summary: Resize the terminal of an exec instance
      parameters:
        - $ref: "#/components/parameters/TaskId"
        - $ref: "#/components/parameters/ExecId"
        - $ref: "#/components/parameters/TerminalHeight"
        - $ref: "#/components/parameters/TerminalWidth"
      responses:
        "200":
          description: The terminal was resized.
        default: { $ref: "#/components/responses/Error" }
  /services/{ref}/run:
    post:
      tags: [containers]
      operationId: createOneOffTask
      summary: Create a one-off task
      description: >-
        Creates a temporary job. When its task is `ready`, attach to the task and start it. Renew the job until the
        task has ended, and then remove the job like any service.
      parameters:
        - $ref: "#/components/parameters/ServiceRef"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/RunRequest" }
      responses:
        "200":
          description: The only change names the job.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ChangeReport" }
        default: { $ref: "#/components/responses/Error" }
  /services/{ref}/renew:
    post:
      tags: [containers]
      operationId: renewOneOffTask
      summary: Renew the job of a one-off task
      description: The job is removed one minute after its last renewal.
      parameters:
        - $ref: "#/components/parameters/ServiceRef"
      responses:
        "200":
          description: The job was renewed.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ChangeReport" }
        default: { $ref: "#/components/responses/Error" }
  /tasks/{ref}/start:
    post:
      tags: [containers]
      operationId: startOneOffTask
      summary: Start a one-off task
      description: A repeated request changes nothing.
      parameters:
        - $ref: "#/components/parameters/TaskId"
      responses:
        "200":
          description: The start was committed.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ChangeReport" }
        default: { $ref: "#/components/responses/Error" }
  /tasks/{ref}/process:
    get:
      tags: [containers]
      operationId: inspectTaskProcess
      summary: Inspect the main process of a task
      parameters:
        - $ref: "#/components/parameters/TaskId"
      responses:
        "200":
          description: The Docker Engine's status of the process, with the ID of its container.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ExecView" }
        default: { $ref: "#/components/responses/Error" }
  /tasks/{ref}/process/attach:
    post:
      tags: [containers]
      operationId: attachTaskProcess
      summary: Attach to the main process of a task
      description: The stream is the same as for `POST /containers/{id}/attach` in the Docker Engine API.
      parameters:
        - $ref: "#/components/parameters/TaskId"
        - name: framed
          in: query
          description: Whether the input has frames, as for `POST /node/containers/{container}/attach`.
          schema: { type: boolean }
      responses:
        "200":
          description: The connection is now a bidirectional stream.
        default: { $ref: "#/components/responses/Error" }
  /node/containers/{container}/attach:
    post:
      tags: [containers]
      operationId: attachLocalContainer
      summary: Attach to a container on this node
      description: >-
        Also available on workers. The input consists of frames, each of which starts with its length as a big-endian
        32-bit number. An empty frame ends the input. If the connection closes after some data and before that frame,
        the container is killed without seeing the end of its input.
      parameters:
        - name: container
          in: path
          required: true
          description: The container's ID.
          schema: { type: string }
      responses:
        "101":
          description: The connection was upgraded to a bidirectional stream.
        default: { $ref: "#/components/responses/Error" }
  /tasks/{ref}/process/resize:
    post:
      tags: [containers]
      operationId: resizeTaskProcess
      summary: Resize the terminal of a task
      parameters:
        - $ref: "#/components/parameters/TaskId"
        - $ref: "#/components/parameters/TerminalHeight"
        - $ref: "#/components/parameters/TerminalWidth"
      responses:
        "200":
          description: The terminal was resized.
        default: { $ref: "#/components/responses/Error" }
  /tasks/{ref}/kill:
    post:
      tags: [containers]
      operationId: killTask
      summary: Kill a task that is stopping
      description: Skips the rest of the stop grace period. The request fails if the task is meant to run.
      parameters:
        - $ref: "#/components/parameters/TaskId"
      responses:
        "200":
          description: The container has exited. The response has the task's previous status.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/TaskView" }
        default: { $ref: "#/components/responses/Error" }
  /tasks/{ref}/forward:
    get:
      tags: [containers]
      operationId: checkPortForwarding
      summary: Check whether the client may connect to a task's container
      description: This request opens no connection to the container.
      parameters:
        - $ref: "#/components/parameters/TaskId"
      responses:
        "204":
          description: The client may connect.
        default: { $ref: "#/components/responses/Error" }
    post:
      tags: [containers]
      operationId: forwardPort
      summary: Connect to a port in a task's container
      description: The port does not have to be published.
      parameters:
        - $ref: "#/components/parameters/TaskId"
        - name: port
          in: query
          required: true
          description: The port in the container.
          schema: { type: integer }
      responses:
        "101":
          description: The connection was upgraded to a bidirectional stream.
        default: { $ref: "#/components/responses/Error" }
  /tasks/{ref}/archive:
    head:
      tags: [containers]
      operationId: statArchivePath
      summary: Get information about a path in a task's container
      description: The response headers are the same as in the Docker Engine API.
      parameters:
        - $ref: "#/components/parameters/TaskId"
        - $ref: "#/components/parameters/ContainerPath"
      responses:
        "200":
          description: The path exists.
        default: { $ref: "#/components/responses/Error" }
    get:
      tags: [containers]
      operationId: getArchive
      summary: Download a file or directory from a task's container
      parameters:
        - $ref: "#/components/parameters/TaskId"
        - $ref: "#/components/parameters/ContainerPath"
      responses:
        "200":
          description: A tar archive of the file or directory.
          content: { application/x-tar: {} }
        default: { $ref: "#/components/responses/Error" }
    put:
      tags: [containers]
      operationId: putArchive
      summary: Extract a tar archive to a directory in a task's container
      parameters:
        - $ref: "#/components/parameters/TaskId"
        - $ref: "#/components/parameters/ContainerPath"
        - name: noOverwriteDirNonDir
          in: query
          description: Fail instead of replacing a directory with a file, or a file with a directory.
          schema: { type: boolean, default: false }
        - name: copyUIDGID
          in: query
          description: Give the files to the container's user and group.
          schema: { type: boolean, default: false }
      requestBody:
        required: true
        content: { application/x-tar: {} }
      responses:
        "200":
          description: The archive was extracted.
        default: { $ref: "#/components/responses/Error" }
  /nodes:
    get:
      tags: [nodes]
      operationId: listNodes
      summary: List nodes
      parameters:
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The list of nodes.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/NodeView" } }
        default: { $ref: "#/components/responses/Error" }
  /nodes/{ref}:
    get:
      tags: [nodes]
      operationId: inspectNode
      summary: Inspect a node
      description: Use `self` as the reference to inspect the node that handles the request.
      parameters:
        - $ref: "#/components/parameters/NodeRef"
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The node.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/NodeViewDetail" }
        default: { $ref: "#/components/responses/Error" }
    patch:
      tags: [nodes]
      operationId: updateNode
      summary: Update the role, availability, labels, or dedication of a node
      parameters:
        - $ref: "#/components/parameters/NodeRef"
        - $ref: "#/components/parameters/IgnoreBudget"
        - $ref: "#/components/parameters/Force"
        - name: dryRun
          in: query
          description: Report the changes and their effect on tasks without applying them.
          schema: { type: boolean, default: false }
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/NodeViewPatch" }
      responses:
        "200": { $ref: "#/components/responses/Changes" }
        default: { $ref: "#/components/responses/Error" }
    delete:
      tags: [nodes]
      operationId: removeNode
      summary: Remove a node from the cluster
      parameters:
        - $ref: "#/components/parameters/NodeRef"
        - $ref: "#/components/parameters/IgnoreBudget"
        - $ref: "#/components/parameters/AbandonVolume"
        - name: force
          in: query
          description: Remove the node even if it is not down. Managers cannot be removed.
          schema: { type: boolean, default: false }
      responses:
        "200":
          description: The node was removed.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ChangeReport" }
        default: { $ref: "#/components/responses/Error" }
  /nodes/{ref}/drain:
    post:
      tags: [nodes]
      operationId: advanceNodeDrain
      summary: Move a node's next pinned volumes, or drain it if it has none
      description: >-
        Plans the moves of the node's pinned volumes, and starts the first one unless it is in progress. Inspect its
        volumes until they have moved, and then repeat the request. If no move remains, the request sets the node to
        drain. It is rejected if any volume cannot move. A dry run also measures the space for all moves instead of only
        the first, which can take minutes.
      parameters:
        - $ref: "#/components/parameters/NodeRef"
        - $ref: "#/components/parameters/IgnoreBudget"
        - $ref: "#/components/parameters/Force"
        - name: dryRun
          in: query
          description: Check and return the plan without changing anything.
          schema: { type: boolean, default: false }
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/DrainViewRequest" }
      responses:
        "200":
          description: The remaining steps.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/DrainView" }
        default: { $ref: "#/components/responses/Error" }
  /nodes/{ref}/rename:
    post:
      tags: [nodes]
      operationId: renameNode
      summary: Rename a node
      description: Requires `force` if a constraint or a mount of a service depends on the name.
      parameters:
        - $ref: "#/components/parameters/NodeRef"
        - $ref: "#/components/parameters/Force"
        - $ref: "#/components/parameters/AbandonVolume"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/NodeViewRenameRequest" }
      responses:
        "200": { $ref: "#/components/responses/Changes" }
        default: { $ref: "#/components/responses/Error" }
  /nodes/{ref}/planned-restart:
    post:
      tags: [nodes]
      operationId: announceNodeRestart
      summary: Announce a restart of a node's daemon
      description: For five minutes, the node keeps its tasks without heartbeats, unless its host stops replying to pings.
      parameters:
        - $ref: "#/components/parameters/NodeRef"
      responses:
        "200": { $ref: "#/components/responses/Changes" }
        default: { $ref: "#/components/responses/Error" }
    delete:
      tags: [nodes]
      operationId: endNodeRestart
      summary: End a planned restart
      parameters:
        - $ref: "#/components/parameters/NodeRef"
      responses:
        "200": { $ref: "#/components/responses/Changes" }
        default: { $ref: "#/components/responses/Error" }
  /sets:
    get:
      tags: [sets]
      operationId: listApplySets
      summary: List apply sets
      parameters:
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The list of apply sets.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/ApplySetView" } }
        default: { $ref: "#/components/responses/Error" }
  /sets/{name}:
    get:
      tags: [sets]
      operationId: inspectApplySet
      summary: Inspect an apply set
      parameters:
        - $ref: "#/components/parameters/ApplySetName"
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The apply set.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ApplySetView" }
        default: { $ref: "#/components/responses/Error" }
    post:
      tags: [sets]
      operationId: applySet
      summary: Apply a set of manifests
      description: >-
        Applies all manifests atomically. Applying the same manifests again changes nothing. The request body is limited
        to 32 MiB.
      parameters:
        - $ref: "#/components/parameters/ApplySetName"
        - $ref: "#/components/parameters/Force"
        - $ref: "#/components/parameters/AbandonVolume"
        - $ref: "#/components/parameters/IgnoreBudget"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/ApplyRequest" }
      responses:
        "200": { $ref: "#/components/responses/Changes" }
        default: { $ref: "#/components/responses/Error" }
  /sets/{name}/removal:
    post:
      tags: [sets]
      operationId: deleteApplySetObjects
      summary: Delete objects that an apply set created
      parameters:
        - $ref: "#/components/parameters/ApplySetName"
        - $ref: "#/components/parameters/Force"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/ApplySetDeleteRequest" }
      responses:
        "200": { $ref: "#/components/responses/Changes" }
        default: { $ref: "#/components/responses/Error" }
  /cluster:
    get:
      tags: [sets]
      operationId: inspectCluster
      summary: Inspect the cluster settings
      parameters:
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The cluster settings.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ClusterView" }
        default: { $ref: "#/components/responses/Error" }
  /cluster/version:
    get:
      tags: [nodes]
      operationId: inspectClusterVersion
      summary: Get the feature level and the versions of the nodes
      parameters:
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The feature level and the versions of the nodes.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ClusterVersionView" }
        default: { $ref: "#/components/responses/Error" }
  /cluster/finalize:
    post:
      tags: [nodes]
      operationId: finalizeUpgrade
      summary: Raise the feature level
      description: |
        Raises the feature level to the highest level that any node supports, which prevents a downgrade. The request
        changes nothing if the cluster has reached that level. Otherwise, all nodes must be ready and support it.
      responses:
        "200":
          description: The feature level and the versions of the nodes.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ClusterVersionView" }
        default: { $ref: "#/components/responses/Error" }
  /cluster/finalize/hold:
    post:
      tags: [nodes]
      operationId: holdFinalization
      summary: Hold the automatic finalization
      description: |
        Keeps the cluster from raising its feature level automatically. The hold can precede an upgrade, and ends when the
        level is raised.
      responses:
        "200":
          description: The feature level and the versions of the nodes.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ClusterVersionView" }
        default: { $ref: "#/components/responses/Error" }
    delete:
      tags: [nodes]
      operationId: resumeFinalization
      summary: Resume the automatic finalization
      description: |
        Ends the hold. The cluster raises its feature level after all nodes have supported the new one for another day.
      responses:
        "200":
          description: The feature level and the versions of the nodes.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ClusterVersionView" }
        default: { $ref: "#/components/responses/Error" }
  /networks:
    get:
      tags: [networks]
      operationId: listNetworks
      summary: List networks
      parameters:
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The list of networks.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/NetworkView" } }
        default: { $ref: "#/components/responses/Error" }
    post:
      tags: [networks]
      operationId: createNetwork
      summary: Create a network
      description: Creates a standalone network, which is not defined in any stack's files.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/NetworkViewCreateRequest" }
      responses:
        "200":
          description: The network was created.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ChangeReport" }
        default: { $ref: "#/components/responses/Error" }
  /networks/{ref}:
    get:
      tags: [networks]
      operationId: inspectNetwork
      summary: Inspect a network
      parameters:
        - $ref: "#/components/parameters/NetworkRef"
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The network.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/NetworkView" }
        default: { $ref: "#/components/responses/Error" }
    delete:
      tags: [networks]
      operationId: removeNetwork
      summary: Remove a network
      description: The network must not be in use.
      parameters:
        - $ref: "#/components/parameters/NetworkRef"
      responses:
        "200":
          description: The network was removed.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ChangeReport" }
        default: { $ref: "#/components/responses/Error" }
  /volumes:
    get:
      tags: [volumes]
      operationId: listVolumes
      summary: List volumes
      description: >-
        Returns the named local volumes of all nodes. A node that is down is represented by its last inventory.
      parameters:
        - $ref: "#/components/parameters/Fresh"
        - $ref: "#/components/parameters/VolumeSize"
      responses:
        "200":
          description: The volumes, sorted by name.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/VolumeView" } }
        default: { $ref: "#/components/responses/Error" }
  /volumes/{name}:
    get:
      tags: [volumes]
      operationId: inspectVolume
      summary: Inspect a volume
      description: >-
        Returns the binding of a volume, its move in progress, and its copies.
      parameters:
        - $ref: "#/components/parameters/VolumeName"
        - $ref: "#/components/parameters/Fresh"
        - $ref: "#/components/parameters/VolumeSize"
      responses:
        "200":
          description: The volume.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/VolumeView" }
        default: { $ref: "#/components/responses/Error" }
    delete:
      tags: [volumes]
      operationId: removeVolume
      summary: Delete a volume
      description: >-
        Deletes the data of a volume that no task uses, and the stopped task containers that refer to it. Deleting the
        bound copy also removes the binding.
      parameters:
        - $ref: "#/components/parameters/VolumeName"
        - $ref: "#/components/parameters/Force"
        - name: node
          in: query
          description: The node whose copy to delete. If several nodes have a copy, `node` or `all` is required.
          schema: { type: string }
        - name: all
          in: query
          description: Delete the copies on all nodes.
          schema: { type: boolean, default: false }
      responses:
        "200":
          description: The volume was deleted.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/VolumeViewOutcome" }
        default: { $ref: "#/components/responses/Error" }
  /volumes/{name}/move:
    get:
      tags: [volumes]
      operationId: getVolumeMoveStatus
      summary: Get the progress of a volume's move
      description: The leader keeps the progress in memory, so the passes are counted again after an election.
      parameters:
        - $ref: "#/components/parameters/VolumeName"
        - name: local
          in: query
          description: Whether to read this manager's memory instead of the leader's.
          schema: { type: boolean, default: false }
      responses:
        "200":
          description: The progress. All fields are 0 or empty if there is no move, or if the leader is unreachable.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/VolumeViewMoveStatus" }
        default: { $ref: "#/components/responses/Error" }
    post:
      tags: [volumes]
      operationId: moveVolume
      summary: Move a volume to another node
      description: >-
        Starts a move, which the leader performs in the background. Inspect the volume until `move` is null, and then
        compare `nodeId` with the target. The other pinned volumes of the same tasks move along with it. Repeating the
        request changes only the bandwidth limit and `ignoreBudget`. If the volume is not bound and the node already has it, the volume is
        bound to that node without a copy.
      parameters:
        - $ref: "#/components/parameters/VolumeName"
        - $ref: "#/components/parameters/IgnoreBudget"
        - $ref: "#/components/parameters/Force"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/VolumeViewMoveRequest" }
      responses:
        "200":
          description: The move has started, or the volume is already on the node.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/VolumeViewOutcome" }
        default: { $ref: "#/components/responses/Error" }
    delete:
      tags: [volumes]
      operationId: cancelVolumeMove
      summary: Cancel the move of a volume
      description: >-
        The volume and those that move with it stay on their node. Tasks that the move has stopped start again.
      parameters:
        - $ref: "#/components/parameters/VolumeName"
      responses:
        "200":
          description: The move was canceled.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/VolumeViewOutcome" }
        default: { $ref: "#/components/responses/Error" }
  /volumes/{name}/switchover:
    post:
      tags: [volumes]
      operationId: switchOverVolume
      summary: Move a volume to the node of its standby
      description: >-
        Starts a move that adopts the standby copy and loses no write. Follow or cancel it as any other move. Afterward,
        the previous node becomes the standby. The request changes nothing while a switchover is in progress, but
        starts one in the opposite direction after that.
      parameters:
        - $ref: "#/components/parameters/VolumeName"
        - $ref: "#/components/parameters/IgnoreBudget"
      responses:
        "200":
          description: The switchover has started, or was in progress.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/VolumeViewOutcome" }
        default: { $ref: "#/components/responses/Error" }
  /volumes/{name}/restore:
    post:
      tags: [volumes]
      operationId: restoreVolume
      summary: Restore a volume from a snapshot
      description: >-
        Selects the snapshot, which can take up to 5 minutes, and starts a restore that the leader performs in the
        background. To follow it, inspect the backup and find its `id` in `restores`. Only for administrators.
      parameters:
        - $ref: "#/components/parameters/VolumeName"
        - $ref: "#/components/parameters/Force"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/VolumeRestoreRequest" }
      responses:
        "200":
          description: The restore has started.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/VolumeRestoreRequestStarted" }
        default: { $ref: "#/components/responses/Error" }
    delete:
      tags: [volumes]
      operationId: cancelVolumeRestore
      summary: Cancel the restore of a volume
      description: >-
        Only for administrators.
      parameters:
        - $ref: "#/components/parameters/VolumeName"
      responses:
        "200":
          description: The restore was canceled.
          content:
            application/json:
              schema: { type: object }
        default: { $ref: "#/components/responses/Error" }
  /volumes/{name}/failover:
    get:
      tags: [volumes]
      operationId: previewVolumeFailover
      summary: Show what the failover of a volume loses
      description: >-
        Returns the failover that can start or is in progress, and otherwise the error that prevents it.
      parameters:
        - $ref: "#/components/parameters/VolumeName"
      responses:
        "200":
          description: The failover.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/FailoverView" }
        default: { $ref: "#/components/responses/Error" }
    post:
      tags: [volumes]
      operationId: failOverVolume
      summary: Promote the standby copy of a lost volume
      description: >-
        Starts a failover that the leader performs in the background. To follow it, inspect the volume's `move`. The
        request requires `force` if a task on the lost node cannot be fenced, or if a snapshot is newer than the copy. Only
        for administrators.
      parameters:
        - $ref: "#/components/parameters/VolumeName"
        - $ref: "#/components/parameters/Force"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/FailoverViewRequest" }
      responses:
        "200":
          description: The failover has started, or was already in progress.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/FailoverView" }
        default: { $ref: "#/components/responses/Error" }
  /volumes/{name}/release:
    post:
      tags: [volumes]
      operationId: releaseVolume
      summary: Give up a volume on a lost node
      description: >-
        Removes the binding of a volume whose node is down, has left the cluster, or no longer has the volume, or of an
        anonymous volume that no task uses. No data is deleted.
      parameters:
        - $ref: "#/components/parameters/VolumeName"
        - $ref: "#/components/parameters/Force"
      responses:
        "200":
          description: The volume was released.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/VolumeViewOutcome" }
        default: { $ref: "#/components/responses/Error" }
  /secrets:
    get:
      tags: [secrets]
      operationId: listSecrets
      summary: List secrets
      parameters:
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The list of secrets.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/PayloadView" } }
        default: { $ref: "#/components/responses/Error" }
    post:
      tags: [secrets]
      operationId: createSecret
      summary: Create a secret
      description: Creates a standalone secret, which is not defined in any stack's files.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/PayloadViewCreateRequest" }
      responses:
        "200":
          description: The secret was created.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ChangeReport" }
        default: { $ref: "#/components/responses/Error" }
  /secrets/{ref}:
    get:
      tags: [secrets]
      operationId: inspectSecret
      summary: Inspect a secret
      parameters:
        - $ref: "#/components/parameters/SecretRef"
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The secret, without its content.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/PayloadView" }
        default: { $ref: "#/components/responses/Error" }
    patch:
      tags: [secrets]
      operationId: updateSecret
      summary: Update a secret
      description: Stores new content, and starts a rolling update of the caller's services that use another version.
      parameters:
        - $ref: "#/components/parameters/SecretRef"
        - $ref: "#/components/parameters/Force"
        - $ref: "#/components/parameters/IgnoreBudget"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/PayloadViewUpdateRequest" }
      responses:
        "200":
          description: The changes to the secret and its services.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ChangeReport" }
        default: { $ref: "#/components/responses/Error" }
    delete:
      tags: [secrets]
      operationId: removeSecret
      summary: Remove a secret
      description: The secret must not be in use.
      parameters:
        - $ref: "#/components/parameters/SecretRef"
      responses:
        "200":
          description: The secret was removed.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ChangeReport" }
        default: { $ref: "#/components/responses/Error" }
  /configs:
    get:
      tags: [configs]
      operationId: listConfigs
      summary: List configs
      parameters:
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The list of configs.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/PayloadView" } }
        default: { $ref: "#/components/responses/Error" }
    post:
      tags: [configs]
      operationId: createConfig
      summary: Create a config
      description: Creates a standalone config, which is not defined in any stack's files.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/PayloadViewCreateRequest" }
      responses:
        "200":
          description: The config was created.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ChangeReport" }
        default: { $ref: "#/components/responses/Error" }
  /configs/{ref}:
    get:
      tags: [configs]
      operationId: inspectConfig
      summary: Inspect a config
      parameters:
        - $ref: "#/components/parameters/ConfigRef"
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The config and its content.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/PayloadViewConfig" }
        default: { $ref: "#/components/responses/Error" }
    patch:
      tags: [configs]
      operationId: updateConfig
      summary: Update a config
      description: Stores new content, and starts a rolling update of the caller's services that use another version.
      parameters:
        - $ref: "#/components/parameters/ConfigRef"
        - $ref: "#/components/parameters/Force"
        - $ref: "#/components/parameters/IgnoreBudget"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/PayloadViewUpdateRequest" }
      responses:
        "200":
          description: The changes to the config and its services.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ChangeReport" }
        default: { $ref: "#/components/responses/Error" }
    delete:
      tags: [configs]
      operationId: removeConfig
      summary: Remove a config
      description: The config must not be in use.
      parameters:
        - $ref: "#/components/parameters/ConfigRef"
      responses:
        "200":
          description: The config was removed.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ChangeReport" }
        default: { $ref: "#/components/responses/Error" }
  /policies:
    get:
      tags: [policies]
      operationId: listPolicies
      summary: List policies
      parameters:
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The list of policies and their violations.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/PolicyView" } }
        default: { $ref: "#/components/responses/Error" }
  /policies/{ref}:
    get:
      tags: [policies]
      operationId: inspectPolicy
      summary: Inspect a policy
      parameters:
        - name: ref
          in: path
          required: true
          description: The ID, unique ID prefix, or name of the policy.
          schema: { type: string }
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The policy and its violations.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/PolicyView" }
        default: { $ref: "#/components/responses/Error" }
  /floatingaddresses:
    get:
      tags: [ingress]
      operationId: listFloatingAddresses
      summary: List floating addresses
      parameters:
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The list of floating addresses and their holders.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/FloatingAddressView" } }
        default: { $ref: "#/components/responses/Error" }
  /floatingaddresses/{ref}:
    get:
      tags: [ingress]
      operationId: inspectFloatingAddress
      summary: Inspect a floating address
      parameters:
        - name: ref
          in: path
          required: true
          description: The ID, unique ID prefix, or name of the floating address.
          schema: { type: string }
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The floating address and its holder.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/FloatingAddressView" }
        default: { $ref: "#/components/responses/Error" }
  /notifications:
    get:
      tags: [notifications]
      operationId: listNotifications
      summary: List notifications
      parameters:
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The list of notifications and their delivery status.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/NotificationView" } }
        default: { $ref: "#/components/responses/Error" }
  /notifications/{ref}:
    get:
      tags: [notifications]
      operationId: inspectNotification
      summary: Inspect a notification
      parameters:
        - name: ref
          in: path
          required: true
          description: The ID, unique ID prefix, or name of the notification.
          schema: { type: string }
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The notification and its delivery status.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/NotificationView" }
        default: { $ref: "#/components/responses/Error" }
  /notifications/{ref}/test:
    post:
      tags: [notifications]
      operationId: testNotification
      summary: Send a test message
      description: >-
        The leader sends one message to the destination, and requests the heartbeat URL. The response can take up to 50
        seconds. Only for administrators.
      parameters:
        - name: ref
          in: path
          required: true
          description: The ID, unique ID prefix, or name of the notification.
          schema: { type: string }
        - name: local
          in: query
          description: Whether to fail instead of forwarding the request if this manager is not the leader.
          schema: { type: boolean, default: false }
      responses:
        "200":
          description: The results, which include failed deliveries.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/NotificationTestView" }
        default: { $ref: "#/components/responses/Error" }
  /ingress:
    get:
      tags: [ingress]
      operationId: inspectIngress
      summary: Inspect the proxy's settings
      description: To change the settings, apply a manifest of kind `Ingress` to an apply set.
      parameters:
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The Ingress, or the default settings if the cluster has none.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/IngressView" }
        default: { $ref: "#/components/responses/Error" }
  /jobs:
    get:
      tags: [jobs]
      operationId: listJobs
      summary: List jobs
      parameters:
        - $ref: "#/components/parameters/Fresh"
        - $ref: "#/components/parameters/Change"
        - name: stack
          in: query
          description: Returns only the jobs of the stack with this name.
          schema: { type: string }
      responses:
        "200":
          description: The jobs, sorted by name.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/JobView" } }
        default: { $ref: "#/components/responses/Error" }
  /jobs/{ref}:
    get:
      tags: [jobs]
      operationId: getJob
      summary: Get a job and its runs
      parameters:
        - $ref: "#/components/parameters/ServiceRef"
        - $ref: "#/components/parameters/Fresh"
        - $ref: "#/components/parameters/Change"
      responses:
        "200":
          description: The job.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/JobView" }
        default: { $ref: "#/components/responses/Error" }
  /jobs/{ref}/run:
    post:
      tags: [jobs]
      operationId: runJob
      summary: Start a run of a job
      description: Queues a run, unless the job's concurrency policy forbids it. The response does not wait for the run.
      parameters:
        - $ref: "#/components/parameters/ServiceRef"
      responses:
        "200":
          description: The job. Its first run is the new one.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/JobView" }
        default: { $ref: "#/components/responses/Error" }
  /jobs/{ref}/cancel:
    post:
      tags: [jobs]
      operationId: cancelJob
      summary: Cancel the run in progress
      description: The run fails, and its task is stopped.
      parameters:
        - $ref: "#/components/parameters/ServiceRef"
      responses:
        "200":
          description: The job.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/JobView" }
        default: { $ref: "#/components/responses/Error" }
  /jobs/{ref}/suspend:
    post:
      tags: [jobs]
      operationId: suspendJob
      summary: Suspend the schedule of a job
      description: A run that is queued or in progress continues.
      parameters:
        - $ref: "#/components/parameters/ServiceRef"
      responses:
        "200":
          description: The job.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/JobView" }
        default: { $ref: "#/components/responses/Error" }
  /jobs/{ref}/resume:
    post:
      tags: [jobs]
      operationId: resumeJob
      summary: Resume the schedule of a job
      description: Due times that passed during the suspension do not run.
      parameters:
        - $ref: "#/components/parameters/ServiceRef"
      responses:
        "200":
          description: The job.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/JobView" }
        default: { $ref: "#/components/responses/Error" }
  /routes:
    get:
      tags: [routes]
      operationId: listRoutes
      summary: List routes
      parameters:
        - $ref: "#/components/parameters/Fresh"
        - $ref: "#/components/parameters/Change"
        - name: stack
          in: query
          description: Returns only the routes of the stack with this name.
          schema: { type: string }
        - name: service
          in: query
          description: Returns only the routes of the service with this name or ID.
          schema: { type: string }
      responses:
        "200":
          description: The routes and their status, sorted by host and then by path.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/RouteView" } }
        default: { $ref: "#/components/responses/Error" }
  /routes/{host}/suspend:
    post:
      tags: [routes]
      operationId: suspendRoute
      summary: Suspend a host
      description: The response does not wait for the proxies. A deployer must manage all routes of the host.
      parameters:
        - name: host
          in: path
          required: true
          description: The host name of a route.
          schema: { type: string }
      requestBody:
        content:
          application/json:
            schema: { $ref: "#/components/schemas/SuspendRouteRequest" }
      responses:
        "200":
          description: The current state.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/SuspensionView" }
        default: { $ref: "#/components/responses/Error" }
  /routes/{host}/resume:
    post:
      tags: [routes]
      operationId: resumeRoute
      summary: Resume a host
      description: The response does not wait for the proxies. A deployer must manage all routes of the host.
      parameters:
        - name: host
          in: path
          required: true
          description: The host name of a route.
          schema: { type: string }
      responses:
        "200":
          description: The current state.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/SuspensionView" }
        default: { $ref: "#/components/responses/Error" }
  /routes/{host}/suspension:
    get:
      tags: [routes]
      operationId: getRouteSuspension
      summary: Get the suspension of a host
      description: Queries all proxies. A change is complete when `pendingNodes` is empty.
      parameters:
        - name: host
          in: path
          required: true
          description: The host name of a route.
          schema: { type: string }
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The current state.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/SuspensionView" }
        default: { $ref: "#/components/responses/Error" }
  /routes/{host}/renew:
    post:
      tags: [routes]
      operationId: renewRouteCertificate
      summary: Request a new certificate
      description: >-
        Requests that the leader obtains a new certificate for a host now, even if it is waiting to retry a failed
        attempt. The response does not wait for the certificate. Only for administrators.
      parameters:
        - name: host
          in: path
          required: true
          description: The host name of a route.
          schema: { type: string }
      responses:
        "200":
          description: The renewal was requested. The response lists the routes of the host.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/RouteView" } }
        default: { $ref: "#/components/responses/Error" }
  /backups:
    get:
      tags: [backups]
      operationId: listBackups
      summary: List scheduled backups
      parameters:
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The backups, sorted by name.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/BackupView" } }
        default: { $ref: "#/components/responses/Error" }
  /backups/{ref}:
    get:
      tags: [backups]
      operationId: inspectBackup
      summary: Inspect a scheduled backup
      parameters:
        - $ref: "#/components/parameters/BackupRef"
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The backup and its status.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/BackupView" }
        default: { $ref: "#/components/responses/Error" }
  /backups/{ref}/run:
    post:
      tags: [backups]
      operationId: runBackup
      summary: Start a run of a backup
      description: >-
        Queues a run, which is the first element of `runs` in the response. Only for administrators.
      parameters:
        - $ref: "#/components/parameters/BackupRef"
        - $ref: "#/components/parameters/IgnoreBudget"
      responses:
        "200":
          description: The run was queued.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/BackupView" }
        default: { $ref: "#/components/responses/Error" }
    delete:
      tags: [backups]
      operationId: cancelBackupRun
      summary: Cancel the run or verification in progress
      description: >-
        Only for administrators.
      parameters:
        - $ref: "#/components/parameters/BackupRef"
      responses:
        "200":
          description: The run was canceled.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/BackupView" }
        default: { $ref: "#/components/responses/Error" }
  /backups/{ref}/verify:
    post:
      tags: [backups]
      operationId: verifyBackup
      summary: Start a verification of a backup
      description: >-
        Queues a verification, which is the first element of `verification.runs` in the response. Only for administrators.
      parameters:
        - $ref: "#/components/parameters/BackupRef"
      responses:
        "200":
          description: The verification was queued.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/BackupView" }
        default: { $ref: "#/components/responses/Error" }
  /backups/{ref}/snapshots:
    get:
      tags: [backups]
      operationId: listBackupSnapshots
      summary: List the snapshots in a backup's repository
      description: >-
        Runs restic on a node, so the response can take up to 5 minutes. Only for administrators.
      parameters:
        - $ref: "#/components/parameters/BackupRef"
        - name: node
          in: query
          description: The node that reads the repository. By default, the manager selects one.
          schema: { type: string }
      responses:
        "200":
          description: The snapshots.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/BackupSnapshotView" } }
        default: { $ref: "#/components/responses/Error" }
    delete:
      tags: [backups]
      operationId: forgetBackupSnapshots
      summary: Remove snapshots from a backup's repository
      description: >-
        Runs restic on a node, so the response can take up to 5 minutes. Removing the last complete snapshot of an
        instance, or a snapshot of another cluster, requires `force`. Only for administrators.
      parameters:
        - $ref: "#/components/parameters/BackupRef"
        - $ref: "#/components/parameters/Force"
        - name: ids
          in: query
          required: true
          description: The IDs of the snapshots, separated by commas.
          schema: { type: string }
        - name: node
          in: query
          description: The node that runs restic. By default, the manager selects one.
          schema: { type: string }
      responses:
        "200":
          description: The snapshots that were removed.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/BackupSnapshotView" } }
        default: { $ref: "#/components/responses/Error" }
  /gitsources:
    get:
      tags: [gitsources]
      operationId: listGitSources
      summary: List Git sources
      parameters:
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The list of sources and their status.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/GitSourceView" } }
        default: { $ref: "#/components/responses/Error" }
    post:
      tags: [gitsources]
      operationId: createGitSource
      summary: Create a Git source
      description: Creates the source together with the secrets for its credentials. Only for administrators.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/GitSourceViewCreateRequest" }
      responses:
        "200":
          description: The source was created.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/GitSourceViewCreated" }
        default: { $ref: "#/components/responses/Error" }
  /gitsources/{ref}:
    get:
      tags: [gitsources]
      operationId: inspectGitSource
      summary: Inspect a Git source
      parameters:
        - $ref: "#/components/parameters/GitSourceRef"
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The source and its status.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/GitSourceView" }
        default: { $ref: "#/components/responses/Error" }
    delete:
      tags: [gitsources]
      operationId: removeGitSource
      summary: Remove a Git source
      description: >-
        Removes the source, its apply set, and the secrets that were created with it unless they are in use. Its stacks
        keep running. Only for administrators.
      parameters:
        - $ref: "#/components/parameters/GitSourceRef"
      responses:
        "200":
          description: The source was removed.
          content:
            application/json:
              schema: { type: object }
        default: { $ref: "#/components/responses/Error" }
  /gitsources/{ref}/sync:
    post:
      tags: [gitsources]
      operationId: syncGitSource
      summary: Request a sync
      description: >-
        Requests that the leader fetches the repository and applies its current commit again. The response does not wait
        for the sync. To get the outcome, inspect the source until `observedGeneration` reaches the `generation` in the
        response. Only for administrators.
      parameters:
        - $ref: "#/components/parameters/GitSourceRef"
        - $ref: "#/components/parameters/Force"
        - $ref: "#/components/parameters/AbandonVolume"
      responses:
        "200":
          description: The sync was requested.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/GitSourceView" }
        default: { $ref: "#/components/responses/Error" }
  /gitsources/{ref}/suspend:
    post:
      tags: [gitsources]
      operationId: suspendGitSource
      summary: Suspend a Git source
      description: Stops applying commits and reverting manual changes. Only for administrators.
      parameters:
        - $ref: "#/components/parameters/GitSourceRef"
      responses:
        "200":
          description: The source is suspended.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/GitSourceView" }
        default: { $ref: "#/components/responses/Error" }
  /gitsources/{ref}/resume:
    post:
      tags: [gitsources]
      operationId: resumeGitSource
      summary: Resume a Git source
      description: Only for administrators.
      parameters:
        - $ref: "#/components/parameters/GitSourceRef"
      responses:
        "200":
          description: The source is no longer suspended.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/GitSourceView" }
        default: { $ref: "#/components/responses/Error" }
  /gitsources/{ref}/diff:
    get:
      tags: [gitsources]
      operationId: diffGitSource
      summary: Preview the changes of a commit
      description: >-
        Fetches a commit from the source's repository and compares it with the cluster, without applying it. Sensitive
        values are hidden.
      parameters:
        - $ref: "#/components/parameters/GitSourceRef"
        - name: ref
          in: query
          description: The branch, tag, full ref, or commit ID to compare. Defaults to the ref that the source follows.
          schema: { type: string }
      responses:
        "200":
          description: The changes that the commit would make.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ChangeReport" }
        default: { $ref: "#/components/responses/Error" }
  /decryption-keys:
    get:
      tags: [decryption-keys]
      operationId: listDecryptionKeys
      summary: List decryption keys
      parameters:
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The list of keys, without their private halves.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/DecryptionKeyView" } }
        default: { $ref: "#/components/responses/Error" }
    post:
      tags: [decryption-keys]
      operationId: createDecryptionKey
      summary: Create a decryption key
      description: Generates or imports an age key. Only for administrators.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/DecryptionKeyViewCreateRequest" }
      responses:
        "200":
          description: The key was created.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/DecryptionKeyView" }
        default: { $ref: "#/components/responses/Error" }
  /decryption-keys/{name}:
    delete:
      tags: [decryption-keys]
      operationId: removeDecryptionKey
      summary: Remove a decryption key
      description: Only for administrators.
      parameters:
        - name: name
          in: path
          required: true
          description: The name of the key.
          schema: { type: string }
      responses:
        "200":
          description: The key was removed.
          content:
            application/json:
              schema: { type: object }
        default: { $ref: "#/components/responses/Error" }
  /tokens:
    get:
      tags: [tokens]
      operationId: listTokens
      summary: List access tokens
      parameters:
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The tokens, including expired ones, sorted by name.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/TokenView" } }
        default: { $ref: "#/components/responses/Error" }
    post:
      tags: [tokens]
      operationId: createToken
      summary: Create an access token
      description: The token replaces an expired token with the same name.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/TokenViewCreateRequest" }
      responses:
        "200":
          description: The token was created.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/TokenViewCredentials" }
        default: { $ref: "#/components/responses/Error" }
  /tokens/{name}:
    delete:
      tags: [tokens]
      operationId: revokeToken
      summary: Revoke an access token
      description: Revokes the token and its client certificate. All managers close the token's connections.
      parameters:
        - name: name
          in: path
          required: true
          description: The name of the token.
          schema: { type: string }
      responses:
        "200":
          description: The token was revoked.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/TokenViewRevocation" }
        default: { $ref: "#/components/responses/Error" }
  /logout:
    post:
      tags: [tokens]
      operationId: endSession
      summary: End the client's own session
      responses:
        "200":
          description: The session has ended.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/IdentityView" }
        default: { $ref: "#/components/responses/Error" }
  /identityproviders:
    get:
      tags: [tokens]
      operationId: listIdentityProviders
      summary: List identity providers
      parameters:
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The list of identity providers.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/IdentityProviderView" } }
        default: { $ref: "#/components/responses/Error" }
  /identityproviders/{ref}:
    get:
      tags: [tokens]
      operationId: inspectIdentityProvider
      summary: Inspect an identity provider
      parameters:
        - name: ref
          in: path
          required: true
          description: The ID, unique ID prefix, or name of the identity provider.
          schema: { type: string }
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The identity provider.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/IdentityProviderView" }
        default: { $ref: "#/components/responses/Error" }
  /audit:
    get:
      tags: [audit]
      operationId: listAuditRecords
      summary: List the audit records of all managers
      parameters:
        - $ref: "#/components/parameters/AuditSince"
        - $ref: "#/components/parameters/AuditUntil"
        - $ref: "#/components/parameters/AuditUser"
        - $ref: "#/components/parameters/AuditOutcome"
        - $ref: "#/components/parameters/AuditSearch"
        - $ref: "#/components/parameters/AuditLimit"
        - name: node
          in: query
          description: The ID or name of the only manager or worker to query.
          schema: { type: string }
      responses:
        "200":
          description: The latest matching records.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/AuditRecordPage" }
        default: { $ref: "#/components/responses/Error" }
  /node/audit:
    get:
      tags: [audit]
      operationId: listNodeAuditRecords
      summary: List the audit records of this node
      parameters:
        - $ref: "#/components/parameters/AuditSince"
        - $ref: "#/components/parameters/AuditUntil"
        - $ref: "#/components/parameters/AuditUser"
        - $ref: "#/components/parameters/AuditOutcome"
        - $ref: "#/components/parameters/AuditSearch"
        - $ref: "#/components/parameters/AuditLimit"
      responses:
        "200":
          description: The latest matching records.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/AuditRecordPage" }
        default: { $ref: "#/components/responses/Error" }
  /images:
    get:
      tags: [images]
      operationId: listImages
      summary: List the pushed images that reachable nodes store
      responses:
        "200":
          description: The images, most recently pushed first.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/StoredImageView" } }
        default: { $ref: "#/components/responses/Error" }
    put:
      tags: [images]
      operationId: pushImage
      summary: Store an image whose layers were uploaded
      description: >-
        Responds when two nodes have the whole image on disk, or one node if all others are down. If the configuration
        or a layer is missing, the response has no nodes.
      parameters:
        - name: name
          in: query
          required: true
          description: The reference `skep.invalid/PATH:ARCHITECTURE-DIGEST`, with the SHA-256 of the configuration.
          schema: { type: string }
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/ImagePushRequest" }
      responses:
        "200":
          description: The nodes that have the image, or the missing layers.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/PushedImageView" }
        default: { $ref: "#/components/responses/Error" }
    delete:
      tags: [images]
      operationId: removeImage
      summary: Remove a pushed image
      description: >-
        Fails if a service or a rollback needs the image. A deployer can remove only an image that no other client has
        pushed. If a node is unreachable, the image is removed from the others, and the request fails.
      parameters:
        - name: name
          in: query
          required: true
          description: The reference `skep.invalid/PATH:ARCHITECTURE-DIGEST`, with the SHA-256 of the configuration.
          schema: { type: string }
      responses:
        "200":
          description: The image before its removal.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/StoredImageView" }
        default: { $ref: "#/components/responses/Error" }
  /images/check:
    post:
      tags: [images]
      operationId: checkImage
      summary: Find the layers that must be uploaded
      description: >-
        Keeps the other layers for an hour. Fails if too few nodes are reachable and have space.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/ImageCheckRequest" }
      responses:
        "200":
          description: The missing layers.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ImageCheckView" }
        default: { $ref: "#/components/responses/Error" }
  /images/layers/{diffId}:
    put:
      tags: [images]
      operationId: uploadLayer
      summary: Upload a layer
      description: >-
        The body is a plain or gzipped tar archive. The layer is kept for an hour unless an image uses it. A manager
        receives four layers of a client at a time, and further ones wait.
      parameters:
        - name: diffId
          in: path
          required: true
          description: The digest of the uncompressed content, as `sha256:HEX`.
          schema: { type: string }
        - name: size
          in: query
          description: An upper estimate of the body's size in bytes, with which the manager selects a node that has room.
          schema: { type: integer, format: int64, default: 0 }
      requestBody:
        required: true
        content:
          application/octet-stream:
            schema: { type: string, format: binary }
      responses:
        "200":
          description: The layer is verified and on the disk of one node.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/LayerStoreViewBlob" }
        default: { $ref: "#/components/responses/Error" }
  /node/images:
    put:
      tags: [images]
      operationId: commitNodeImage
      summary: Record an image in this node's layer store
      description: >-
        Managers send this request to a node. It requires the `admin` role. It fails if a blob is missing.
      parameters:
        - name: client
          in: query
          description: The client to which the space is charged, or empty for the cluster itself.
          schema: { type: string }
        - name: administrator
          in: query
          description: Whether that client is an administrator.
          schema: { type: boolean }
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/LayerStoreViewImage" }
      responses:
        "200":
          description: The record is on disk.
          content:
            application/json:
              schema: { type: object }
        default: { $ref: "#/components/responses/Error" }
  /node/images/query:
    post:
      tags: [images]
      operationId: queryNodeImages
      summary: Query this node's layer store
      description: >-
        Managers send this request to a node. It requires the `admin` role.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/LayerQuery" }
      responses:
        "200":
          description: The selected blobs and images.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/LayerStoreView" }
        default: { $ref: "#/components/responses/Error" }
  /node/images/remove:
    post:
      tags: [images]
      operationId: removeNodeImage
      summary: Remove an image from this node's layer store
      description: >-
        Managers send this request to a node. It requires the `admin` role. It has no effect if `pushedAt` has
        changed.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/LayerStoreViewImage" }
      responses:
        "200":
          description: The node no longer has this version of the record.
          content:
            application/json:
              schema: { type: object }
        default: { $ref: "#/components/responses/Error" }
  /node/images/maintain:
    post:
      tags: [images]
      operationId: maintainNodeImages
      summary: Delete this node's unused blobs, and start to verify the others
      description: >-
        Managers send this request to a node. It requires the `admin` role.
      responses:
        "200":
          description: The unused blobs were deleted.
          content:
            application/json:
              schema: { type: object }
        default: { $ref: "#/components/responses/Error" }
  /node/images/send:
    post:
      tags: [images]
      operationId: sendNodeBlobs
      summary: Serve blobs to another node over a data connection
      description: >-
        Managers send this request to a node, and its bodies are internal. It requires the `admin` role. Closing the
        connection cancels the transfer.
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object }
      responses:
        "200":
          description: The other node has disconnected.
          content:
            application/json:
              schema: { type: object }
        default: { $ref: "#/components/responses/Error" }
  /node/images/receive:
    post:
      tags: [images]
      operationId: receiveNodeBlob
      summary: Store a blob from a data connection
      description: >-
        Managers send this request to a node, and its bodies are internal. It requires the `admin` role. Closing the
        connection cancels the transfer.
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object }
      responses:
        "200":
          description: The blob is verified and on disk.
          content:
            application/json:
              schema: { type: object }
        default: { $ref: "#/components/responses/Error" }
  /node/images/load:
    post:
      tags: [images]
      operationId: loadNodeImage
      summary: Load an image into this node's Docker Engine
      description: >-
        Managers send this request to a node, and its bodies are internal. It requires the `admin` role. Closing the
        connection cancels the transfer.
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object }
      responses:
        "200":
          description: The outcome of the attempt.
          content:
            application/json:
              schema: { type: object }
        default: { $ref: "#/components/responses/Error" }
  /node/images/blobs/{digest}:
    get:
      tags: [images]
      operationId: readNodeBlob
      summary: Download a blob from this node's layer store
      description: >-
        Managers send this request to a node. It requires the `admin` role.
      parameters:
        - name: digest
          in: path
          required: true
          description: The digest of the uncompressed content, as `sha256:HEX`.
          schema: { type: string }
      responses:
        "200":
          description: The blob as stored.
          content:
            application/octet-stream:
              schema: { type: string, format: binary }
        default: { $ref: "#/components/responses/Error" }
    put:
      tags: [images]
      operationId: writeNodeBlob
      summary: Store a blob in this node's layer store
      description: >-
        Managers send this request to a node. It requires the `admin` role.
      parameters:
        - name: digest
          in: path
          required: true
          description: The digest of the uncompressed content, as `sha256:HEX`.
          schema: { type: string }
        - name: client
          in: query
          description: The client to which the space is charged, or empty for the cluster itself.
          schema: { type: string }
        - name: administrator
          in: query
          description: Whether that client is an administrator.
          schema: { type: boolean }
      requestBody:
        required: true
        content:
          application/octet-stream:
            schema: { type: string, format: binary }
      responses:
        "200":
          description: The blob is verified and on disk.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/LayerStoreViewBlob" }
        default: { $ref: "#/components/responses/Error" }
  /node/images/blobs/{digest}/verify:
    post:
      tags: [images]
      operationId: verifyNodeBlob
      summary: Read a blob, and delete it if it is corrupt
      description: >-
        Managers send this request to a node. It requires the `admin` role.
      parameters:
        - name: digest
          in: path
          required: true
          description: The digest of the uncompressed content, as `sha256:HEX`.
          schema: { type: string }
      responses:
        "200":
          description: The blob was checked.
          content:
            application/json:
              schema: { type: object }
        default: { $ref: "#/components/responses/Error" }
  /registries:
    get:
      tags: [registries]
      operationId: listRegistryLogins
      summary: List registry logins
      parameters:
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The list of logins, without passwords.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/RegistryView" } }
        default: { $ref: "#/components/responses/Error" }
    post:
      tags: [registries]
      operationId: registryLogin
      summary: Store credentials for a registry
      description: Stores or replaces the credentials that the cluster uses for all images from a registry.
      parameters:
        - name: force
          in: query
          description: Skip the manager's login to the registry, whose failure is reported as `force-required`.
          schema: { type: boolean, default: false }
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/RegistryViewLogin" }
      responses:
        "200":
          description: The credentials were stored.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ChangeReport" }
        default: { $ref: "#/components/responses/Error" }
  /registries/{ref}:
    delete:
      tags: [registries]
      operationId: registryLogout
      summary: Remove the credentials for a registry
      description: Removes all credentials for the registry, including those that were sent with services.
      parameters:
        - name: ref
          in: path
          required: true
          description: The registry address, for example `registry.example.com:5000`.
          schema: { type: string }
      responses:
        "200":
          description: The credentials were removed.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ChangeReport" }
        default: { $ref: "#/components/responses/Error" }
  /events:
    get:
      tags: [watch]
      operationId: listEvents
      summary: List events
      description: |
        Returns all retained events, or only the events for one object and the objects that belong to it. Repeats are
        folded into one entry with a `count`.
      parameters:
        - name: kind
          in: query
          description: >-
            The kind of the object to return events for: a manifest kind in lowercase, `service`, `task`, `certificate`,
            `volume`, or `set`. Requires `ref`.
          schema: { type: string }
        - name: ref
          in: query
          description: >-
            The ID, unique ID prefix, or name of the object to return events for. Without `kind`, it has the same syntax
            as for `/watch`, and also finds a removed object.
          schema: { type: string }
        - name: since
          in: query
          description: Omit the events that last occurred before this time.
          schema: { type: string, format: date-time }
        - name: until
          in: query
          description: Omit the events that first occurred after this time.
          schema: { type: string, format: date-time }
        - name: reason
          in: query
          description: Return only events with one of these comma-separated reasons.
          schema: { type: string }
        - name: warnings
          in: query
          description: Return only warnings.
          schema: { type: boolean, default: false }
        - name: summary
          in: query
          description: Omit intermediate steps.
          schema: { type: boolean, default: false }
        - $ref: "#/components/parameters/Fresh"
      responses:
        "200":
          description: The list of events, oldest first.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/WatchEntry" } }
        default: { $ref: "#/components/responses/Error" }
  /watch:
    get:
      tags: [watch]
      operationId: watch
      summary: Stream changes to the cluster state
      description: |
        Streams changes as server-sent events. The stream contains these event types:

        - `change` contains a `WatchEntry`. The last entry of each commit has an `id`, which is the revision of the
          commit. To resume a watch, pass that revision in `after` or in the `Last-Event-ID` header.
        - `progress` has only an `id`. A filtered stream sends it for a commit that has no matching entry.
        - `compacted` means that the requested revision is no longer in the history, and ends the stream. It contains a
          `message` and, in `oldest`, the earliest revision that can be used for `after`.

        The server sends comments as keep-alives. A client that reads too slowly is disconnected and can resume the
        watch.

        Set `objects=true` to keep local lists of nodes, services, stacks, and tasks up to date. In this mode, changes
        are sent in batches:

        - `objects` contains a list of `ViewChange` for all changes in one batch.
        - `change` is sent only for cluster events, and only for the last 500 in each batch. Frequent repeats are
          omitted.
        - `ping` is sent as a keep-alive every 15 seconds, because browsers do not expose comments to scripts.

        A batch covers 250 ms. A slow client receives longer batches and therefore skips intermediate states. A client
        that reads nothing for a minute is disconnected. To update lists that were fetched earlier, watch after their
        `Skep-Revision`. It is safe to apply changes that the lists already include.

        The same events are available over a WebSocket, which avoids the browser limit of six connections per host. Each
        message contains one or more complete events, either as text or as binary data that is compressed per message
        with DEFLATE (RFC 1951). Cross-origin WebSocket requests are rejected.
      parameters:
        - name: objects
          in: query
          description: Send field-level changes to nodes, services, stacks, and tasks.
          schema: { type: boolean, default: false }
        - name: after
          in: query
          description: Send the changes after this revision. Defaults to the current revision.
          schema: { type: integer, format: int64, minimum: 0 }
        - name: ref
          in: query
          description: |
            Send only the entries for this object, and for the objects that belong to it. The value is a name or an ID,
            preceded by the kind, as in `network/shared`. The kind is optional for objects that have a health condition.
            Has no effect with `objects`.
          schema: { type: string }
        - name: summary
          in: query
          description: |
            Send only events, leader elections, and task starts, and omit intermediate steps and frequent repeats. Has
            no effect with `objects`.
          schema: { type: boolean, default: false }
        - name: warnings
          in: query
          description: Send only warnings. Has no effect with `objects`.
          schema: { type: boolean, default: false }
        - name: since
          in: query
          description: First send the stored events since this time. Has no effect with `objects` or when resuming.
          schema: { type: string, format: date-time }
        - name: until
          in: query
          description: With `since`, omit the stored events that first occurred after this time. The stream continues.
          schema: { type: string, format: date-time }
        - name: reason
          in: query
          description: Send only events with one of these comma-separated reasons. Has no effect with `objects`.
          schema: { type: string }
      responses:
        "200":
          description: A stream of server-sent events.
          content:
            text/event-stream:
              schema: { $ref: "#/components/schemas/WatchEntry" }
        default: { $ref: "#/components/responses/Error" }
  /logs:
    get:
      tags: [logs]
      operationId: getLogs
      summary: Get task logs
      description: |
        Streams the logs of tasks on all nodes as server-sent events, in timestamp order. The stream contains these
        event types:

        - `line` contains a `TaskLogLine`.
        - `missing` reports which logs cannot be read and why. The stream continues with the other logs.

        Without `follow`, the stream ends after the last line. The server sends comments as keep-alives, and reads the
        logs only as fast as the client consumes them. The same events are available over a WebSocket, as described for
        `/watch`.

        The stream includes the archived logs of removed tasks, unless `tail` is the only filter. A name can also select a
        removed stack, service, or task.
      parameters:
        - name: grep
          in: query
          description: Return only lines that match this regular expression in RE2 syntax. It applies after `tail`.
          schema: { type: string, maxLength: 300 }
        - name: service
          in: query
          description: The ID, unique ID prefix, or name of a service. Can be repeated.
          schema: { type: array, items: { type: string } }
        - name: task
          in: query
          description: The ID or unique ID prefix of a task. Can be repeated.
          schema: { type: array, items: { type: string } }
        - name: stack
          in: query
          description: Return the logs of all services in this stack. Can be repeated.
          schema: { type: array, items: { type: string } }
        - name: follow
          in: query
          description: Keep the stream open and send new lines, including lines from new tasks.
          schema: { type: boolean, default: false }
        - name: tail
          in: query
          description: Return only this number of lines from the end of each task's logs. Defaults to all lines.
          schema: { type: integer, format: int64, minimum: 0 }
        - name: since
          in: query
          description: Return only lines written since this time.
          schema: { type: string, format: date-time }
        - name: until
          in: query
          description: Return only lines written up to this time.
          schema: { type: string, format: date-time }
        - name: stream
          in: query
          description: Return only this output stream. Defaults to both streams.
          schema: { type: string, enum: [stdout, stderr] }
        - name: details
          in: query
          description: Include the extra attributes that the log driver adds to each line.
          schema: { type: boolean, default: false }
      responses:
        "200":
          description: A stream of server-sent events.
          content:
            text/event-stream:
              schema: { $ref: "#/components/schemas/TaskLogLine" }
        default: { $ref: "#/components/responses/Error" }
  /services/{ref}/failures:
    get:
      tags: [logs]
      operationId: listServiceFailures
      summary: Get the past failures of a service
      description: >-
        Returns the first failure with each error, for up to five errors, from the task history and the archived logs. The
        latest series of failures takes precedence.
      parameters:
        - name: ref
          in: path
          required: true
          description: The ID, unique ID prefix, or name of the service.
          schema: { type: string }
      responses:
        "200":
          description: The failures, oldest first.
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/PastFailureView" } }
        default: { $ref: "#/components/responses/Error" }
  /node/logs:
    get:
      tags: [logs]
      operationId: listLocalLogs
      summary: List the logs on this node
      description: Lists archived logs and those of existing containers. Also available on workers.
      parameters:
        - name: stack
          in: query
          description: The name of a stack. Can be repeated.
          schema: { type: array, items: { type: string } }
        - name: service
          in: query
          description: The ID or name of a service. Can be repeated.
          schema: { type: array, items: { type: string } }
        - name: task
          in: query
          description: The ID or name of a task. Can be repeated.
          schema: { type: array, items: { type: string } }
        - name: since
          in: query
          description: Omit containers that exited before this time.
          schema: { type: string, format: date-time }
        - name: until
          in: query
          description: Omit containers that were created after this time.
          schema: { type: string, format: date-time }
        - name: failed
          in: query
          description: Return only the archived logs of failed tasks.
          schema: { type: boolean, default: false }
      responses:
        "200":
          description: The logs.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/NodeLogPage" }
        default: { $ref: "#/components/responses/Error" }
    delete:
      tags: [logs]
      operationId: purgeLocalLogs
      summary: Delete the archived logs of a stack on this node
      description: The logs of the stack's existing containers are not archived either. Also available on workers.
      parameters:
        - name: stack
          in: query
          required: true
          description: The name of the stack.
          schema: { type: string }
      responses:
        "200":
          description: An empty list.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/NodeLogPage" }
        default: { $ref: "#/components/responses/Error" }
  /node/logs/{container}:
    get:
      tags: [logs]
      operationId: getLocalLog
      summary: Read or search a log on this node
      description: Reads the log from the archive or the Docker Engine. Also available on workers.
      parameters:
        - name: container
          in: path
          required: true
          description: The ID of the container.
          schema: { type: string }
        - name: grep
          in: query
          description: Return only lines that match this regular expression in RE2 syntax.
          schema: { type: string, maxLength: 300 }
        - name: follow
          in: query
          description: Keep the stream open and send new lines.
          schema: { type: boolean, default: false }
        - name: tail
          in: query
          description: Read only this number of lines from the end of the log.
          schema: { type: integer, format: int64, minimum: 0 }
        - name: since
          in: query
          description: Return only lines written since this time.
          schema: { type: string, format: date-time }
        - name: until
          in: query
          description: Return only lines written up to this time.
          schema: { type: string, format: date-time }
        - name: stream
          in: query
          description: Return only this output stream. Defaults to both streams.
          schema: { type: string, enum: [stdout, stderr] }
        - name: details
          in: query
          description: Include the attributes of the log driver. Archived logs have none.
          schema: { type: boolean, default: false }
      responses:
        "200":
          description: The lines with their timestamps, in the Docker Engine's frames. Empty frames are keep-alives.
          content:
            application/vnd.docker.multiplexed-stream:
              schema: { type: string, format: binary }
        default: { $ref: "#/components/responses/Error" }
    post:
      tags: [logs]
      operationId: archiveLocalLog
      summary: Archive the log of a stopped task on this node
      description: >-
        A manager calls this before it removes the task's container along with a volume. Other containers are ignored.
        Also available on workers.
      parameters:
        - name: container
          in: path
          required: true
          description: The ID of the container.
          schema: { type: string }
      responses:
        "200":
          description: An empty list.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/NodeLogPage" }
        default: { $ref: "#/components/responses/Error" }
  /usage:
    get:
      tags: [usage]
      operationId: getUsage
      summary: Get the resource usage of all nodes and running tasks
      description: The manager queries the nodes on demand, at most once every 5 seconds.
      parameters:
        - name: tasks
          in: query
          description: Include the resource usage of each task.
          schema: { type: boolean, default: true }
      responses:
        "200":
          description: The current resource usage.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/UsageView" }
        default: { $ref: "#/components/responses/Error" }
  /tasks/{ref}/usage:
    get:
      tags: [usage]
      operationId: getTaskUsage
      summary: Get the resource usage history of a task
      description: The history is stored only on the task's node.
      parameters:
        - $ref: "#/components/parameters/TaskId"
      responses:
        "200":
          description: The task's resource usage over the last hour.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/TaskUsageView" }
        default: { $ref: "#/components/responses/Error" }
  /services/{ref}/autoscale:
    get:
      tags: [usage]
      operationId: getServiceAutoscale
      summary: Get the autoscaling status and history of a service
      description: The leader keeps the last hour in memory, so the history is empty after an election.
      parameters:
        - name: ref
          in: path
          required: true
          description: The name, ID, or unique ID prefix of the service.
          schema: { type: string }
        - name: local
          in: query
          description: Whether to read this manager's memory instead of the leader's.
          schema: { type: boolean, default: false }
      responses:
        "200":
          description: The status. Its bounds are 0 if the service is not autoscaled.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/AutoscaleView" }
        default: { $ref: "#/components/responses/Error" }
  /nodes/{ref}/disk:
    get:
      tags: [usage]
      operationId: getNodeDiskUsage
      summary: Get what uses the disks of a node
      description: The node reuses a measurement for 15 seconds. If it does not respond, `error` has the reason.
      parameters:
        - name: ref
          in: path
          required: true
          description: The hostname, ID, or unique ID prefix of the node.
          schema: { type: string }
      responses:
        "200":
          description: The disks, and the largest items on them.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/DiskUsageView" }
        default: { $ref: "#/components/responses/Error" }
  /node/disk:
    get:
      tags: [usage]
      operationId: getLocalDiskUsage
      summary: Get what uses the disks of this node
      description: Also available on workers.
      responses:
        "200":
          description: The disks, and the largest items on them.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/DiskUsageView" }
        default: { $ref: "#/components/responses/Error" }
  /node/requests:
    get:
      tags: [usage]
      operationId: getLocalRequests
      summary: Get the request counters of this node's proxy
      description: Also available on workers.
      responses:
        "200":
          description: The counters, which are empty if the node has no proxy.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/RequestCountsView" }
        default: { $ref: "#/components/responses/Error" }
  /node/traffic:
    get:
      tags: [routes]
      operationId: getLocalTraffic
      summary: Get the recent requests of this node's proxy
      description: Also available on workers.
      responses:
        "200":
          description: The counts, which are empty if the node has no proxy.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/RecentRequestsView" }
        default: { $ref: "#/components/responses/Error" }
  /node/suspensions:
    get:
      tags: [routes]
      operationId: getLocalSuspensions
      summary: Get the suspensions that this node's proxy enforces
      description: Also available on workers.
      responses:
        "200":
          description: The current state.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/NodeSuspensionsView" }
        default: { $ref: "#/components/responses/Error" }
  /node/route-traffic:
    get:
      tags: [routes]
      operationId: getCollectedTraffic
      summary: Get the traffic that this manager has collected from the proxies
      description: Other managers read this from the leader. Clients use `GET /routes` instead.
      responses:
        "200":
          description: The traffic, which is empty unless this manager is the leader.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/RouteTrafficView" }
        default: { $ref: "#/components/responses/Error" }
  /node/updates:
    get:
      tags: [usage]
      operationId: getLocalUpdateCounts
      summary: Get the responses that this node's proxy has counted for updates
      description: Also available on workers.
      responses:
        "200":
          description: The counts, which are empty if the node has no proxy.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/UpdateCountsView" }
        default: { $ref: "#/components/responses/Error" }
  /services/{ref}/metric-history:
    get:
      tags: [usage]
      operationId: getServiceMetricHistory
      summary: Get the past usage and traffic of a service
      description: Adds up the samples of all nodes.
      parameters:
        - name: ref
          in: path
          required: true
          description: The name or ID of the service.
          schema: { type: string }
        - name: route
          in: query
          description: Limits the traffic to one of the service's routes, such as `shop.example.com/api`.
          schema: { type: string }
        - name: range
          in: query
          description: The length of the period, from `1m` to `168h`. The default is `24h`.
          schema: { type: string }
      responses:
        "200":
          description: The averages of up to 361 steps.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/MetricHistoryView" }
        default: { $ref: "#/components/responses/Error" }
  /nodes/{ref}/metric-history:
    get:
      tags: [usage]
      operationId: getNodeMetricHistory
      summary: Get the past usage and traffic of a node
      description: The traffic is that of the node's proxy.
      parameters:
        - name: ref
          in: path
          required: true
          description: The name or ID of the node.
          schema: { type: string }
        - name: range
          in: query
          description: The length of the period, from `1m` to `168h`. The default is `24h`.
          schema: { type: string }
      responses:
        "200":
          description: The averages of up to 361 steps.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/MetricHistoryView" }
        default: { $ref: "#/components/responses/Error" }
  /node/metric-history:
    get:
      tags: [usage]
      operationId: getLocalMetricHistory
      summary: Get the samples that this node has recorded
      description: Also available on workers. Requires the admin role.
      parameters:
        - name: service
          in: query
          description: The name of a service. The default is the whole node.
          schema: { type: string }
        - name: route
          in: query
          description: Limits the traffic to one of the service's routes, such as `shop.example.com/api`.
          schema: { type: string }
        - name: until
          in: query
          required: true
          description: The end of the period, in RFC 3339 format.
          schema: { type: string }
        - name: range
          in: query
          description: The length of the period, from `1m` to `168h`. The default is `24h`.
          schema: { type: string }
      responses:
        "200":
          description: The averages of up to 361 steps.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/MetricHistoryView" }
        default: { $ref: "#/components/responses/Error" }
  /node/usage:
    get:
      tags: [usage]
      operationId: getLocalUsage
      summary: Get the resource usage of this node and its tasks
      description: Also available on workers.
      responses:
        "200":
          description: The current resource usage.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/UsageViewNode" }
        default: { $ref: "#/components/responses/Error" }
  /node/usage/{task}:
    get:
      tags: [usage]
      operationId: getLocalTaskUsage
      summary: Get the resource usage history of a task on this node
      description: Also available on workers.
      parameters:
        - name: task
          in: path
          required: true
          description: The ID of the task.
          schema: { type: string }
      responses:
        "200":
          description: The task's resource usage over the last hour.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/TaskUsageView" }
        default: { $ref: "#/components/responses/Error" }
  /network-check:
    get:
      tags: [nodes]
      operationId: checkNetwork
      summary: Test the network between all nodes
      description: Every node probes all other nodes. The request takes up to 45 seconds.
      responses:
        "200":
          description: The problems that were found, if any.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/NetworkCheckView" }
        default: { $ref: "#/components/responses/Error" }
  /node/network-probe:
    get:
      tags: [nodes]
      operationId: probeLocalNetwork
      summary: Probe the paths from this node to all other nodes
      description: Also available on workers. The request takes up to 6 seconds.
      responses:
        "200":
          description: The probe results.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/NetworkProbeView" }
        default: { $ref: "#/components/responses/Error" }
  /sign-in/providers:
    post:
      tags: [sign-in]
      servers:
        - url: https://{manager}:2377/skep/v1
          variables: { manager: { default: localhost } }
      operationId: listSignInProviders
      summary: List the identity providers with which people can sign in
      description: >-
        Needs no parameters, so the body can be `{}`. Fails with status 503 if the manager has no leader.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/SignInParameters" }
      responses:
        "200":
          description: The providers.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/SignInProviders" }
        default: { $ref: "#/components/responses/Error" }
  /sign-in/authorize:
    post:
      tags: [sign-in]
      servers:
        - url: https://{manager}:2377/skep/v1
          variables: { manager: { default: localhost } }
      operationId: startAuthorizationCodeFlow
      summary: Start the authorization code flow
      description: Requires `provider` and `redirectUri`.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/SignInParameters" }
      responses:
        "200":
          description: The provider's page for the user, and the values that the client keeps.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/SignInAuthorization" }
        default: { $ref: "#/components/responses/Error" }
  /sign-in/device:
    post:
      tags: [sign-in]
      servers:
        - url: https://{manager}:2377/skep/v1
          variables: { manager: { default: localhost } }
      operationId: startDeviceFlow
      summary: Start the device flow
      description: >-
        Requires `provider`. Fails with status 501 if the provider does not support the device flow.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/SignInParameters" }
      responses:
        "200":
          description: The provider's page and the code for the user, and the values that the client keeps.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/SignInAuthorization" }
        default: { $ref: "#/components/responses/Error" }
  /sign-in/session:
    post:
      tags: [sign-in]
      servers:
        - url: https://{manager}:2377/skep/v1
          variables: { manager: { default: localhost } }
      operationId: startSession
      summary: Start a session
      description: >-
        A pipeline sends `idToken`. The authorization code flow sends `provider`, `verifier`, `redirectUri`, and
        `callback`. The device flow sends `provider`, `verifier`, and `deviceCode`, and repeats the request until the
        response has `credentials`.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/SignInParameters" }
      responses:
        "200":
          description: The new session, or no session if the user has not confirmed the device yet.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/SignInResult" }
        default: { $ref: "#/components/responses/Error" }
components:
  parameters:
    AuditSince:
      name: since
      in: query
      description: The earliest time, inclusive.
      schema: { type: string, format: date-time }
    AuditUntil:
      name: until
      in: query
      description: The latest time, exclusive.
      schema: { type: string, format: date-time }
    AuditUser:
      name: user
      in: query
      description: The client's name. The prefix `token:` is optional.
      schema: { type: string }
    AuditOutcome:
      name: outcome
      in: query
      description: The outcomes to include, separated by commas.
      schema: { type: string }
    AuditSearch:
      name: search
      in: query
      description: Text that the address, the request, or the details must contain.
      schema: { type: string }
    AuditLimit:
      name: limit
      in: query
      description: The maximum number of records.
      schema: { type: integer, minimum: 1, maximum: 10000, default: 100 }
    Fresh:
      name: fresh
      in: query
      description: Synchronize with the leader before reading, so that the response is up to date.
      schema: { type: boolean, default: false }
    IgnoreBudget:
      name: ignoreBudget
      in: query
      description: >-
        Let this action stop tasks regardless of their disruption budgets. If the action is already waiting, it continues.
      schema: { type: boolean, default: false }
    Force:
      name: force
      in: query
      description: >-
        Commit a change that would otherwise fail with `force-required`, because it leaves a running service without an
        eligible node, rolls back to a pushed image that no node has, prunes every stack of an apply set, discards data
        of the volume in the path, or risks two writers, or because a safety check timed out.
      schema: { type: boolean, default: false }
    AbandonVolume:
      name: abandonVolume
      in: query
      description: >-
        Commit a change that would otherwise fail with `abandon-required`, because services lose the data of this volume.
        Repeat the parameter for each volume.
      schema: { type: array, items: { type: string } }
    VolumeName:
      name: name
      in: path
      required: true
      description: The name of the volume, or `SERVICE[.SLOT]:PATH` for the one that a service mounts at a path.
      schema: { type: string }
    VolumeSize:
      name: size
      in: query
      description: Query the nodes for the sizes of their volumes and for incomplete copies. This can take 40 seconds.
      schema: { type: boolean, default: false }
    TaskId:
      name: ref
      in: path
      required: true
      description: The ID of the task.
      schema: { type: string }
    StackName:
      name: name
      in: path
      required: true
      description: The name of the stack.
      schema: { type: string }
    ServiceRef:
      name: ref
      in: path
      required: true
      description: The ID, unique ID prefix, or name of the service.
      schema: { type: string }
    ExecId:
      name: exec
      in: path
      required: true
      description: The ID of the exec instance.
      schema: { type: string }
    ContainerPath:
      name: path
      in: query
      required: true
      description: The path in the container.
      schema: { type: string }
    NodeRef:
      name: ref
      in: path
      required: true
      description: The ID, unique ID prefix, or hostname of the node.
      schema: { type: string }
    BackupRef:
      name: ref
      in: path
      required: true
      description: The ID, unique ID prefix, or name of the backup.
      schema: { type: string }
    GitSourceRef:
      name: ref
      in: path
      required: true
      description: The ID, unique ID prefix, or name of the Git source.
      schema: { type: string }
    ApplySetName:
      name: name
      in: path
      required: true
      description: The name of the apply set.
      schema: { type: string }
    Change:
      name: change
      in: query
      description: >-
        The revision of a commit that changed the service. The `outcome` field then reports the result of that
        change.
      schema: { type: integer, format: int64 }
    Scaling:
      name: scaling
      in: query
      description: >-
        Treat the commit in `change` as a scale request, even if the service already had the requested number of
        replicas.
      schema: { type: boolean, default: false }
    TerminalHeight:
      name: h
      in: query
      required: true
      description: The height of the terminal, in rows.
      schema: { type: integer }
    TerminalWidth:
      name: w
      in: query
      required: true
      description: The width of the terminal, in columns.
      schema: { type: integer }
    NetworkRef:
      name: ref
      in: path
      required: true
      description: The ID, unique ID prefix, or name of the network.
      schema: { type: string }
    SecretRef:
      name: ref
      in: path
      required: true
      description: The ID, unique ID prefix, or name of the secret.
      schema: { type: string }
    ConfigRef:
      name: ref
      in: path
      required: true
      description: The ID, unique ID prefix, or name of the config.
      schema: { type: string }
  responses:
    Changes:
      description: The changes that were applied, or that would be applied in a dry run.
      content:
        application/json:
          schema: { $ref: "#/components/schemas/ChangeReport" }
    Error:
      description: The request failed.
      content:
        application/json:
          schema: { $ref: "#/components/schemas/ErrorResponse" }
  # OpenApiTest generates the rest of this file from the records in dev.skep.api.wire.rest. Do not edit it.
  schemas:
    ApplyRequest:
      description: A request to apply a stack's Compose files, or an apply set's manifests, in one transaction.
      type: object
      required: [files]
      properties:
        files:
          type: array
          items:
            $ref: '#/components/schemas/ApplyRequestFile'
          description: The manifests, at least one; among the Compose files of one stack, later files override
            earlier ones.
        directory:
          type: string
          description: The absolute client directory against which relative paths in a stack's files are
            resolved.
        stack:
          type: string
          description: For an apply set, the name of the stack formed by the explicitly named Compose files;
            empty to use the name of the first file's directory.
        environment:
          type: object
          additionalProperties:
            type: string
          description: The variables that the manifests refer to and that are set on the client; no other
            client variables are sent. The key `DIRECTORY/NAME` sets a variable from the `.env` file in
            that directory, which applies if `NAME` is not set. Keys that start with `include:` replace
            the env files of included projects. A client can omit them and send those files in `referenced`.
        referenced:
          type: array
          items:
            $ref: '#/components/schemas/ApplyRequestReferencedFile'
          description: The files that the manifests refer to.
        dryRun:
          type: boolean
          description: Whether to report the changes without applying them.
        prune:
          type: boolean
          description: For an apply set, whether to delete objects that it owns and that are no longer in
            the manifests.
        noPrune:
          type: boolean
          description: For a stack, whether objects that are no longer in the files are kept as part of
            the stack.
        strict:
          type: boolean
          description: For a stack, whether to parse the files exactly as the docker CLI does.
        stackDeploy:
          type: boolean
          description: For a stack, whether to follow Swarm where Swarm and Docker Compose give the files
            different meanings, as `skep stack deploy` does.
        envFiles:
          type: array
          items:
            type: string
          description: The names of the files that provided variables, for the stack history.
        profiles:
          type: array
          items:
            type: string
          description: The profiles to enable in addition to services without a profile; `*` enables all
            profiles.
        relativeMounts:
          type: string
          description: The value of `x-skep.relative_mounts` for all stacks, or empty. The default and only
            mode is `volume`.
        resolveImage:
          type: string
          description: 'When to resolve image tags to digests: `always` (the default if empty), `changed`
            (only for new services and changed tags), or `never`.'
        logins:
          type: array
          items:
            $ref: '#/components/schemas/RegistryViewLogin'
          description: Registry credentials; each service stores the credentials for its image's registry.
        builtImages:
          type: object
          additionalProperties:
            type: string
          description: The references of the images that the client built and pushed, by the service's name
            in the cluster.
        ttlSeconds:
          type: integer
          format: int64
          description: For a stack, the time after which it is removed together with the volumes that it
            created, at most 365 days. If it is 0, an expiring stack is renewed for its previous time, and
            any other stack is permanent.
        sources:
          type: array
          items:
            $ref: '#/components/schemas/ApplyRequestSource'
          description: The files and directories that the user specified. Pruning deletes only the objects
            that came from them.
    ApplyRequestFile:
      description: A manifest file.
      type: object
      required: [name, text]
      properties:
        name:
          type: string
          description: The file name used in error messages, based on the file or directory that the user
            specified; `-` for standard input, or empty for text that is not from a file.
        text:
          type: string
          description: The file content.
        path:
          type: string
          description: For an apply set, the absolute path on the client; relative paths in the manifest
            are resolved against its directory.
        named:
          type: boolean
          description: For an apply set, whether the user specified this file explicitly. Explicitly specified
            Compose files are merged into one stack, while each Compose file found in a directory is a separate
            stack.
    ApplyRequestReferencedFile:
      description: A file that a manifest refers to, such as the content of a secret.
      type: object
      required: [path, content]
      properties:
        path:
          type: string
          description: The absolute path on the client. For the source of a relative bind mount, the path
            has the prefix `archive:`, and the content is an archive. The archive is a zlib stream of big-endian
            32-bit integers and strings. It has the number of entries, followed by each entry's path, mode,
            owner, group, length, and content. A path is a 16-bit length followed by modified UTF-8, and
            is empty for the first entry, the root. A directory has the length -1 and precedes its children.
        content:
          type: string
          description: The file content, encoded in base64 (RFC 4648).
    ApplyRequestSource:
      description: A file or directory that the user specified.
      type: object
      required: [path, location]
      properties:
        path:
          type: string
          description: The absolute path on the client.
        location:
          type: string
          description: 'An identifier that is the same wherever the project is checked out: the host and
            path of its Git repository followed by the path in it, as in `example.com/acme/shop.git/deploy`,
            or else an absolute path.'
    ApplySetDeleteRequest:
      description: A request to delete objects that were created by an apply set. For nodes and the cluster,
        only the labels that the apply set owns are removed.
      type: object
      required: [objects]
      properties:
        objects:
          type: array
          items:
            $ref: '#/components/schemas/ApplySetDeleteRequestItem'
          description: The objects to delete; objects that do not exist are ignored.
        dryRun:
          type: boolean
          description: Whether to report the changes without applying them.
    ApplySetDeleteRequestItem:
      description: A reference to an object to delete.
      type: object
      required: [kind, name]
      properties:
        kind:
          type: string
          description: The manifest kind in lowercase, for example `stack`.
        name:
          type: string
          description: The object's name; a node can also be specified by ID.
    ApplySetView:
      description: The API representation of an apply set, which tracks the objects that were applied under
        one name.
      type: object
      required: [name, members, createdAt, updatedAt]
      properties:
        name:
          type: string
          description: The apply set's name.
        members:
          type: array
          items:
            $ref: '#/components/schemas/ApplySetViewMember'
          description: The objects that the apply set owns.
        createdAt:
          type: string
          format: date-time
          description: The commit time of the first apply.
        updatedAt:
          type: string
          format: date-time
          description: The commit time of the last apply that changed the members.
    ApplySetViewMember:
      description: An object that an apply set owns.
      type: object
      required: [kind, name, fields, pendingDeletion]
      properties:
        kind:
          type: string
          description: The manifest kind in lowercase, for example `stack`.
        name:
          type: string
          description: The object's name, or its ID if it has been deleted.
        fields:
          type: array
          items:
            type: string
          description: The owned fields of a node or the cluster; empty if the apply set owns the entire
            object.
        pendingDeletion:
          type: boolean
          description: Whether the object will be deleted as soon as it is no longer in use.
    AuditRecord:
      description: An entry of the audit log (docs/guides/audit.md). Clients control much of its text, so
        all text is truncated and free of control characters and of skep's own credentials.
      type: object
      required: [at, node, user, address, request, outcome, status, details, count]
      properties:
        at:
          type: string
          format: date-time
          description: When the request was recorded, according to the node's clock.
        node:
          type: string
          description: The name of the node that handled the request; empty in that node's own log, which
            `/node/audit` returns.
        user:
          type: string
          description: The client's name, or `anonymous` if it was not authenticated.
        address:
          type: string
          description: The client's IP address, `local` for the local socket, or `ssh:` and the address
            that an SSH client reported.
        request:
          type: string
          description: The HTTP method and path.
        outcome:
          type: string
          enum: [succeeded, relayed, partial, unknown, failed, denied, lost]
          description: 'The result of the request. Allowed values: `succeeded`, `relayed`, `partial`, `unknown`,
            `failed`, `denied`, `lost`.'
        status:
          type: integer
          format: int32
          description: The HTTP status code of a rejected request, otherwise 0.
        details:
          type: string
          description: The changed objects, the action in a container, or why access was denied.
        count:
          type: integer
          format: int64
          description: The number of requests that this record represents; it describes the latest one.
    AuditRecordPage:
      description: The result of an audit log query.
      type: object
      required: [records, warnings]
      properties:
        records:
          type: array
          items:
            $ref: '#/components/schemas/AuditRecord'
          description: The latest records that match, oldest first.
        warnings:
          type: array
          items:
            type: string
          description: A message for each node whose records are missing.
    AutoscaleView:
      description: The autoscaler's status for a service. The leader keeps it in memory, so it starts empty
        after an election.
      type: object
      required: [min, max, load, message, samples]
      properties:
        min:
          type: integer
          format: int32
          description: The minimum number of replicas, or 0 if the service is not autoscaled.
        max:
          type: integer
          format: int32
          description: The maximum number of replicas, or 0 if the service is not autoscaled.
        load:
          type: string
          description: The latest measurements and their targets, or empty if there are none.
        message:
          type: string
          description: The explanation of the latest decision.
        samples:
          type: array
          items:
            $ref: '#/components/schemas/AutoscaleViewSample'
          description: The rounds of the last hour, oldest first.
    AutoscaleViewSample:
      description: One autoscaling round.
      type: object
      required: [at, replicas]
      properties:
        at:
          type: string
          format: date-time
          description: The time of the round.
        replicas:
          type: integer
          format: int64
          description: The number of replicas at the start of the round.
        loadPercent:
          type: [integer, 'null']
          format: int64
          description: The highest measured load as a percentage of the target of all replicas, or null
            if it is unknown.
    BackupSnapshotView:
      description: A snapshot in the repository of a backup.
      type: object
      required: [id, time, target, backup, cluster, instance, restored, complete, consistent, run]
      properties:
        id:
          type: string
          description: Restic's short ID.
        time:
          type: string
          format: date-time
          description: The time after which changes may be absent from the snapshot.
        target:
          type: string
          description: The name of the volume, or `(cluster)` for the cluster state.
        backup:
          type: string
          description: The name of the backup that created it.
        cluster:
          type: string
          description: The ID of the cluster that created it.
        instance:
          type: string
          description: Identifies the volume's data, which changes when the volume is replaced; empty if
            it is unknown.
        restored:
          type: boolean
          description: Whether that instance began as the restore of an earlier snapshot.
        complete:
          type: boolean
          description: Whether the run recorded in the repository that the snapshot has all files.
        consistent:
          type: boolean
          description: False if restic read the files while a container could change them.
        run:
          type: string
          description: The ID of the run that saved it, or empty if it is unknown.
    BackupView:
      description: A scheduled backup and its status. Secrets appear only by name.
      type: object
      required: [id, name, labels, spec, health, runs, results, restores, verification, warnings, createdAt]
      properties:
        id:
          type: string
          description: The backup ID.
        name:
          type: string
          description: The backup name.
        labels:
          type: object
          additionalProperties:
            type: string
          description: The backup's labels.
        spec:
          type: object
          description: The `spec` of the backup's manifest.
        health:
          $ref: '#/components/schemas/HealthView'
          description: The condition.
        nextRunAt:
          type: [string, 'null']
          format: date-time
          description: The next due time, or null if there is no schedule or it is suspended.
        lastSuccessAt:
          type: [string, 'null']
          format: date-time
          description: The time at which the latest successful run finished, or null.
        runs:
          type: array
          items:
            $ref: '#/components/schemas/JobViewRunView'
          description: The retained runs, newest first.
        results:
          type: array
          items:
            $ref: '#/components/schemas/BackupViewResult'
          description: The results of the latest run that has started.
        restores:
          type: array
          items:
            $ref: '#/components/schemas/BackupViewRestore'
          description: The active and recent restores, newest first.
        verification:
          $ref: '#/components/schemas/BackupViewVerification'
          description: The status of the verifications.
        warnings:
          type: array
          items:
            type: string
          description: The data that the backup does not save or protect.
        createdAt:
          type: string
          format: date-time
          description: The commit time of the backup's creation.
    BackupViewRestore:
      description: The restore of a snapshot.
      type: object
      required: [id, volume, source, snapshot, node, phase, startedAt, message]
      properties:
        id:
          type: string
          description: The ID of the restore.
        volume:
          type: string
          description: The name of the volume that receives the data.
        source:
          type: string
          description: The name of the volume that the snapshot contains.
        snapshot:
          type: string
          description: The short ID of the snapshot.
        node:
          type: string
          description: The hostname of the node that receives the data.
        phase:
          type: string
          description: One of `downloading`, `stopping`, `switching`, `succeeded` or `failed`.
        startedAt:
          type: string
          format: date-time
          description: The time of the request.
        message:
          type: string
          description: The description of the outcome, or empty.
        failure:
          oneOf:
            - $ref: '#/components/schemas/ReasonView'
            - type: 'null'
          description: The code and arguments of the message if the restore failed, or null.
    BackupViewResult:
      description: The outcome of saving one target.
      type: object
      required: [target, node, snapshot, pruned, error]
      properties:
        target:
          type: string
          description: A volume name, or `(cluster)` for the cluster state.
        node:
          type: string
          description: The hostname of the node that saved the snapshot, or empty.
        snapshot:
          type: string
          description: The short ID of the snapshot, or empty if no complete one was saved.
        pruned:
          type: boolean
          description: Whether the retention policy has been applied.
        error:
          type: string
          description: The cause of a failure to save or to prune, or empty.
    BackupViewVerification:
      description: The test restores of the latest snapshots.
      type: object
      required: [runs, results]
      properties:
        nextRunAt:
          type: [string, 'null']
          format: date-time
          description: The next due time, or null if there is no schedule or it is suspended.
        lastSuccessAt:
          type: [string, 'null']
          format: date-time
          description: The time at which the latest successful verification finished, or null.
        runs:
          type: array
          items:
            $ref: '#/components/schemas/JobViewRunView'
          description: The retained verifications, newest first.
        results:
          type: array
          items:
            $ref: '#/components/schemas/BackupViewVerificationResult'
          description: The results of the latest verification that has started.
    BackupViewVerificationResult:
      description: The outcome of restoring one snapshot into a scratch volume.
      type: object
      required: [target, snapshot, error]
      properties:
        target:
          type: string
          description: A volume name, or `(cluster)` for the cluster state.
        snapshot:
          type: string
          description: The short ID of the snapshot.
        error:
          type: string
          description: Why the snapshot could not be restored, or empty.
    CaView:
      description: The cluster's root CA and the progress of its rotation.
      type: object
      required: [certificate, rotationInProgress, desiredCertificate, nodes, lagging, trustingReplacedRoot,
        excluded]
      properties:
        certificate:
          type: string
          description: The PEM-encoded root certificate that the cluster trusts.
        rotationInProgress:
          type: boolean
          description: Whether certificates from the previous root are still accepted.
        desiredCertificate:
          type: string
          description: The PEM-encoded root certificate that signs new node certificates.
        nodes:
          type: integer
          format: int32
          description: The number of nodes, without those that an earlier rotation excluded.
        lagging:
          type: array
          items:
            $ref: '#/components/schemas/CaViewMember'
          description: The nodes that have no certificate from the desired root yet.
        trustingReplacedRoot:
          type: array
          items:
            $ref: '#/components/schemas/CaViewMember'
          description: The nodes that have a new certificate but still trust a replaced root.
        excluded:
          type: array
          items:
            $ref: '#/components/schemas/CaViewMember'
          description: The nodes that must join again, because a rotation was finished without them.
    CaViewMember:
      description: A node that has not completed a rotation.
      type: object
      required: [id, hostname, down]
      properties:
        id:
          type: string
          description: The node ID.
        hostname:
          type: string
          description: The node's hostname.
        down:
          type: boolean
          description: Whether the node is down, so that it makes no progress.
    CaViewRecovery:
      description: The response to a request to recover from expired certificates.
      type: object
      required: [minutes]
      properties:
        minutes:
          type: integer
          format: int64
          description: How long the node accepts expired certificates.
    CaViewRotateRequest:
      description: A request to rotate the root CA.
      type: object
      properties:
        certificate:
          type: string
          description: The PEM-encoded new root certificate, or empty to generate one.
        key:
          type: string
          description: The PEM-encoded private key of that certificate, or empty to generate one.
        certificateExpirySeconds:
          type: integer
          format: int64
          description: The new validity period of node certificates, or 0 to keep it.
    ChangeReport:
      description: The changes that a request applied, or would apply in a dry run.
      type: object
      required: [stack, set, revision, dryRun, changes, warnings, requiresForce]
      properties:
        stack:
          type: string
          description: The name of the target stack, or empty if the request did not target a stack.
        set:
          type: string
          description: The name of the target apply set, or empty if the request did not target an apply
            set.
        revision:
          type: integer
          format: int64
          description: The revision of the commit; for a dry run, the revision of the state that was evaluated.
        dryRun:
          type: boolean
          description: Whether this was a dry run, in which case nothing was changed.
        changes:
          type: array
          items:
            $ref: '#/components/schemas/ChangeReportObjectChange'
          description: The changes in display order, with dependencies before the objects that use them.
        warnings:
          type: array
          items:
            $ref: '#/components/schemas/ManifestProblem'
          description: Warnings about the manifests and about the consequences of the changes.
        tasks:
          oneOf:
            - $ref: '#/components/schemas/ChangeReportTasks'
            - type: 'null'
          description: The predicted effect on tasks, or null if this was not a dry run.
        requiresForce:
          type: boolean
          description: Whether the changes have a harmful consequence that a request must confirm with `force`.
    ChangeReportFieldChange:
      description: A change to one field. The content of a secret or config is represented only by a prefix
        of its keyed digest.
      type: object
      required: [path, before, after, setBy]
      properties:
        path:
          type: string
          description: The field's path in Compose syntax, for example `deploy.replicas`.
        before:
          type: string
          description: The old value, or empty if the field was not set.
        after:
          type: string
          description: The new value, or empty if the field is removed.
        setBy:
          type: string
          description: The operation that set the old value if it was not the last apply, such as `scale`,
            or `manual` if the operation is no longer known; otherwise empty.
    ChangeReportObjectChange:
      description: The change to one object.
      type: object
      required: [action, kind, name, id, stack, replacesTasks, fields, removals]
      properties:
        action:
          type: string
          description: '`created`, `updated`, `unchanged`, `removed`, or `kept` for an object that is no
            longer in the files but was not deleted.'
        kind:
          type: string
          description: The object's kind, which is `service`, `volume`, or a manifest kind other than `stack`,
            in lowercase.
        name:
          type: string
          description: The object's name.
        id:
          type: string
          description: The object's ID, or empty if it does not exist yet.
        stack:
          type: string
          description: The stack that the object belongs to, or empty if it has none or does not exist.
        replacesTasks:
          type: boolean
          description: Whether the service's tasks are replaced; if false, the service is updated in place.
        fields:
          type: array
          items:
            $ref: '#/components/schemas/ChangeReportFieldChange'
          description: The changed fields, by path.
        removals:
          type: array
          items:
            type: string
          description: The routes, ports and volumes that a service loses, such as `route shop.example.com`.
    ChangeReportTaskChange:
      description: The predicted change to one slot of a service.
      type: object
      required: [action, service, slot, from, to, reason]
      properties:
        action:
          type: string
          enum: [stop, pending, move, replace, start, canary]
          description: 'The effect on the slot. Allowed values: `stop`, `pending`, `move`, `replace`, `start`,
            or `canary`.'
        service:
          type: string
          description: The service name.
        slot:
          type: string
          description: The slot number, or the hostname for a global service.
        from:
          type: string
          description: The hostname of the node on which a task stops, or empty if none stops.
        to:
          type: string
          description: The hostname of the node on which a task starts, or empty if none starts.
        reason:
          type: string
          description: Why the slot's new task cannot be scheduled, or what a canary does; otherwise empty.
    ChangeReportTasks:
      description: The predicted effect of a dry run on tasks, assuming that every container starts and
        no node fails.
      type: object
      required: [changes, omitted, complete, releases]
      properties:
        changes:
          type: array
          items:
            $ref: '#/components/schemas/ChangeReportTaskChange'
          description: The affected slots, the most disruptive actions first.
        omitted:
          type: integer
          format: int32
          description: The number of further affected slots that are not listed.
        complete:
          type: boolean
          description: False if the prediction was cut short, so that more tasks can be affected.
        releases:
          type: object
          additionalProperties:
            type: string
          description: The effective release settings of each service that is updated, by its name. A service
            with Swarm's defaults has no entry.
    ClusterVersionView:
      description: The feature level of the cluster and the versions of its nodes.
      type: object
      required: [featureLevel, nodes, finalizationHeld]
      properties:
        featureLevel:
          type: integer
          format: int32
          description: The highest level of features that the cluster may store.
        nodes:
          type: array
          items:
            $ref: '#/components/schemas/ClusterVersionViewNodeVersion'
          description: All nodes, sorted by hostname.
        finalizationHeld:
          type: boolean
          description: Whether an administrator holds the automatic finalization.
        finalizesAt:
          type: [string, 'null']
          format: date-time
          description: The expected time of the automatic finalization, or null if none is pending, it is
            held, or a node is outdated or not ready.
    ClusterVersionViewNodeVersion:
      description: The build that a node reported in its latest session.
      type: object
      required: [id, hostname, version, featureLevel]
      properties:
        id:
          type: string
        hostname:
          type: string
        version:
          type: string
          description: The version of skepd, or empty if the node has not reported it.
        featureLevel:
          type: integer
          format: int32
          description: The highest level that the node supports, or 0 if it has not reported it.
    ClusterView:
      description: The cluster's settings.
      type: object
      required: [id, name, labels, spec, heartbeatPeriod, missedHeartbeats, taskHistoryLimit, addressPools,
        subnetSize, dataPathPort, encryptionPort, encryptNetworks, autoRebalance, drainTimeout, autolock,
        certificateExpiry, rootRotationInProgress, version, createdAt, updatedAt]
      properties:
        id:
          type: string
          description: The cluster ID.
        name:
          type: string
          description: The cluster name, which is always `default`.
        labels:
          type: object
          additionalProperties:
            type: string
          description: The cluster's labels.
        spec:
          type: object
          description: The `spec` of the cluster's manifest.
        heartbeatPeriod:
          type: string
          description: The interval between agent heartbeats, for example `1s`.
        missedHeartbeats:
          type: integer
          format: int32
          description: The number of missed heartbeats after which a node is marked down.
        taskHistoryLimit:
          type: integer
          format: int32
          description: The number of tasks retained per slot; a negative value retains all tasks.
        addressPools:
          type: array
          items:
            type: string
          description: The CIDR blocks from which network subnets are allocated, in order of use.
        subnetSize:
          type: integer
          format: int32
          description: The prefix length of allocated subnets.
        dataPathPort:
          type: integer
          format: int32
          description: The UDP port for container traffic between nodes.
        encryptionPort:
          type: integer
          format: int32
          description: The UDP port for the traffic of encrypted networks.
        encryptNetworks:
          type: boolean
          description: Whether all networks are encrypted, regardless of their options.
        autoRebalance:
          type: boolean
          description: Whether services are rebalanced after a node has joined or returned.
        drainTimeout:
          type: string
          description: How long a running job can finish before it is evicted, for example `4m`.
        autolock:
          type: boolean
          description: Whether a manager needs the unlock key after a restart.
        certificateExpiry:
          type: string
          description: The validity period of node certificates, for example `2160h`.
        rootRotationInProgress:
          type: boolean
          description: Whether the root CA is being rotated.
        usage:
          oneOf:
            - $ref: '#/components/schemas/QuotaView'
            - type: 'null'
          description: The cluster's limits and their use, or null except in the response of `GET /cluster`.
        version:
          type: integer
          format: int64
          description: The revision at which the settings were last written.
        createdAt:
          type: string
          format: date-time
          description: The time at which the cluster was created.
        updatedAt:
          type: string
          format: date-time
          description: The commit time of the last update.
    DaemonInfo:
      description: The status of a daemon. Every node serves this information.
      type: object
      required: [version, state, nodeId, clusterId, role, address, controlAvailable, leader, error, managers,
        host, engineError, alarms, waitingPinnedTasks]
      properties:
        version:
          type: string
          description: The daemon version.
        state:
          type: string
          description: 'The node''s membership state: `inactive`, `pending`, `locked`, `loading`, `active`,
            or `error`; a manager is `loading` until it has loaded the cluster state.'
        nodeId:
          type: string
          description: This node's ID, or empty if it is not in a cluster.
        clusterId:
          type: string
          description: The cluster ID, or empty if this node is not in a cluster.
        role:
          type: string
          description: The node's role, which is worker or manager, or empty if this node is not in a cluster.
        address:
          type: string
          description: This node's advertised address, or empty if it is not in a cluster.
        controlAvailable:
          type: boolean
          description: Whether this node is a running manager that serves the cluster state.
        leader:
          type: boolean
          description: Whether this node is the leader.
        error:
          type: string
          description: The error from the last attempt to join or rejoin the cluster, or empty if there
            was none.
        managers:
          type: array
          items:
            $ref: '#/components/schemas/DaemonInfoManager'
          description: The managers known to this node.
        host:
          $ref: '#/components/schemas/HostView'
          description: The host's resources and software versions.
        engineError:
          type: string
          description: The reason why the container engine is unavailable, or empty if it is available.
        cluster:
          oneOf:
            - $ref: '#/components/schemas/DaemonInfoClusterStats'
            - type: 'null'
          description: Cluster statistics, or null if this node does not serve the cluster state.
        settings:
          oneOf:
            - $ref: '#/components/schemas/ClusterView'
            - type: 'null'
          description: The cluster's settings, or null if this node does not serve the cluster state.
        raft:
          oneOf:
            - $ref: '#/components/schemas/DaemonInfoRaft'
            - type: 'null'
          description: The Raft timing settings, or null if this node does not serve the cluster state.
        alarms:
          type: array
          items:
            $ref: '#/components/schemas/DaemonInfoAlarm'
          description: The alarms raised by this manager and by the managers that it is in contact with;
            empty on workers.
        waitingPinnedTasks:
          type: array
          items:
            type: string
          description: The names of the tasks that this node has not restarted after a reboot, because they
            use pinned volumes and no leader is reachable.
    DaemonInfoAlarm:
      description: A condition that prevents a manager from working and requires operator action.
      type: object
      required: [nodeId, hostname, message]
      properties:
        nodeId:
          type: string
          description: The manager's node ID.
        hostname:
          type: string
          description: The manager's hostname.
        message:
          type: string
          description: A description of the problem and how to fix it.
    DaemonInfoClusterStats:
      description: Cluster statistics, including object counts.
      type: object
      required: [revision, term, nodes, managers, stacks, services, tasks, featureLevel]
      properties:
        revision:
          type: integer
          format: int64
          description: The latest revision applied on this manager.
        term:
          type: integer
          format: int64
          description: The term of the leader that wrote the latest revision.
        nodes:
          type: integer
          format: int32
        managers:
          type: integer
          format: int32
        stacks:
          type: integer
          format: int32
        services:
          type: integer
          format: int32
        tasks:
          type: integer
          format: int32
        featureLevel:
          type: integer
          format: int32
          description: The cluster's feature level.
    DaemonInfoManager:
      description: A manager's node ID and API address.
      type: object
      required: [nodeId, address]
      properties:
        nodeId:
          type: string
        address:
          type: string
    DaemonInfoRaft:
      description: Raft timing settings.
      type: object
      required: [heartbeatInterval, electionTimeout]
      properties:
        heartbeatInterval:
          type: string
          description: The interval between the leader's heartbeats, for example `150ms`.
        electionTimeout:
          type: string
          description: How long followers wait without a heartbeat before they start an election.
    DashboardView:
      description: The status of the dashboard on one manager.
      type: object
      required: [node, version, urls, health]
      properties:
        node:
          type: string
          description: The manager's hostname.
        version:
          type: integer
          format: int64
          description: The version of the cluster settings that the manager has applied, or 0 if unknown.
        urls:
          type: array
          items:
            type: string
          description: The addresses at which the manager serves the dashboard, or empty if it does not.
        health:
          $ref: '#/components/schemas/HealthView'
          description: '`Degraded` if the manager cannot serve the dashboard or the user''s certificate
            must be replaced, and `Progressing` if the manager has not responded.'
    DecryptionKeyView:
      description: The API representation of a decryption key, without its private half.
      type: object
      required: [id, name, recipient, stacks, createdAt]
      properties:
        id:
          type: string
          description: The key's ID.
        name:
          type: string
          description: The key's name.
        recipient:
          type: string
          description: The age public key.
        stacks:
          type: array
          items:
            type: string
          description: The patterns of the stacks that may use the key.
        createdAt:
          type: string
          format: date-time
          description: The commit time of the key's creation.
    DecryptionKeyViewCreateRequest:
      description: A request to create a key.
      type: object
      required: [name, stacks]
      properties:
        name:
          type: string
          description: The key's name.
        stacks:
          type: array
          items:
            type: string
          description: The patterns of the stacks that may use the key, in which `*` matches any characters.
        identity:
          type: string
          description: The text of an age identity file to import, or empty to generate a key.
    DiskUsageView:
      description: The disks of a node, and what uses them.
      type: object
      required: [disks, totals, largest, error]
      properties:
        disks:
          type: array
          items:
            $ref: '#/components/schemas/DiskUsageViewDisk'
          description: The file systems that the node could measure.
        totals:
          type: array
          items:
            $ref: '#/components/schemas/DiskUsageViewItem'
          description: The size of each kind of item, largest first; their names and notes are empty.
        largest:
          type: array
          items:
            $ref: '#/components/schemas/DiskUsageViewItem'
          description: The largest items, largest first and at most 15.
        error:
          type: string
          description: Why the sizes are missing or incomplete, or empty.
    DiskUsageViewDisk:
      description: A filesystem of a node.
      type: object
      required: [holds, usedBytes, freeBytes, usedPercent, inodesPercent]
      properties:
        holds:
          type: string
          description: What the node stores on it, such as `images, volumes`.
        usedBytes:
          type: integer
          format: int64
          description: The used space.
        freeBytes:
          type: integer
          format: int64
          description: The available space.
        usedPercent:
          type: integer
          format: int32
          description: The used space, as `df` reports it.
        inodesPercent:
          type: integer
          format: int32
          description: The used inodes, or 0 if their number is not limited.
    DiskUsageViewItem:
      description: Something that uses disk space.
      type: object
      required: [kind, name, bytes, inodes, keptBecause]
      properties:
        kind:
          type: string
          description: '`image`, `container`, `log`, `volume`, `volume capture`, `archived logs`, or `layer
            store`.'
        name:
          type: string
          description: The name of the image, task or volume.
        bytes:
          type: integer
          format: int64
          description: The size; a layer counts for each image that has it.
        inodes:
          type: integer
          format: int64
          description: The number of inodes of a task's container or a volume, or 0 if they were not counted
            because they are not scarce; items with more inodes are listed first.
        keptBecause:
          type: string
          description: Why skep does not remove it under disk pressure, or empty if it can.
    DrainView:
      description: The remaining steps of a drain that moves a node's pinned volumes first.
      type: object
      required: [nodeId, node, moves, starting, unpinned, warnings]
      properties:
        nodeId:
          type: string
          description: The ID of the node.
        node:
          type: string
          description: The hostname of the node.
        moves:
          type: array
          items:
            $ref: '#/components/schemas/DrainViewMove'
          description: The moves that have not finished, in order. Except in a dry run or while a service
            is starting, the first one is in progress, and the node is set to drain if there is none.
        starting:
          type: array
          items:
            type: string
          description: The names of the volumes that have left the node, and whose services have not started
            yet. If there is one, the next move has not begun.
        unpinned:
          type: array
          items:
            type: string
          description: The names of the bound volumes that stay, because no service is pinned to them.
        warnings:
          type: array
          items:
            type: string
          description: The consequences that the user should know about.
    DrainViewMove:
      description: Volumes that move to the same node with one stop of their services.
      type: object
      required: [volumes, services, nodeId, node, bytes, replaces]
      properties:
        volumes:
          type: array
          items:
            type: string
          description: The names of the volumes.
        services:
          type: array
          items:
            type: string
          description: The names of the services and jobs that are pinned to them.
        nodeId:
          type: string
          description: The ID of the node that receives the data.
        node:
          type: string
          description: The hostname of that node.
        bytes:
          type: integer
          format: int64
          description: The space that the volumes need on that node, or 0 if it was not measured.
        replaces:
          type: array
          items:
            type: string
          description: The names of the volumes whose copies on that node are deleted.
    DrainViewRequest:
      description: A request for the next step of a drain.
      type: object
      properties:
        replace:
          type: boolean
          description: Whether a move may delete a previous copy of the volume on its target.
        bytesPerSecond:
          type: integer
          format: int64
          description: The bandwidth limit while the tasks run, at least 1024, or 0 (the default) for none.
        replaces:
          type: object
          additionalProperties:
            type: string
          description: The copies that `replace` may delete, as the ID of the node by the volume's name.
            A step deletes no other copy. A dry run ignores this, and proposes them in the `replaces` of
            its moves.
    ErrorResponse:
      description: The body of an error response.
      type: object
      required: [code, message, problems, volumes]
      properties:
        code:
          type: string
          enum: [invalid, invalid-manifest, not-found, no-such-route, ambiguous, conflict, already-exists,
            unsupported, rejected, force-required, abandon-required, unauthenticated, rate-limited, too-large,
            not-manager, manager-unavailable, loading, membership, locked, no-quorum, node-unreachable,
            outcome-unknown, timeout, compacted, internal]
          description: |-
            A machine-readable error code. Allowed values:

            - `invalid`: Error code for an invalid request.
            - `invalid-manifest`: Error code for an invalid manifest. The `problems` field lists the errors and their locations.
            - `not-found`: Error code returned when the requested object does not exist.
            - `no-such-route`: Error code returned when no API route matches the request's path and method.
            - `ambiguous`: Error code returned when an ID prefix or hostname matches more than one object.
            - `conflict`: Error code returned when an update repeatedly conflicts with concurrent requests. The client should retry.
            - `already-exists`: Error code returned when the requested name or port is already in use.
            - `unsupported`: Error code returned when the requested feature is not supported.
            - `rejected`: Error code returned when the request violates a cluster rule.
            - `force-required`: Error code returned when the request has a harmful consequence. The client can repeat it with the `force` query parameter.
            - `abandon-required`: Error code returned when the request abandons the data of a volume. The client can repeat it with an `abandonVolume` query parameter for each of the `volumes`.
            - `unauthenticated`: Error code returned when a token is malformed, revoked, expired or from another cluster.
            - `rate-limited`: Error code returned when a client has too many failed authentications or connections.
            - `too-large`: Error code returned when the request body exceeds the daemon's size limit.
            - `not-manager`: Error code returned when the request requires a manager and this node is not one.
            - `manager-unavailable`: Error code returned when this node is a manager, but cannot serve as one.
            - `loading`: Error code returned while a manager is still loading the cluster state after startup. The client should retry.
            - `membership`: Error code returned when the node's cluster membership does not allow the request: the node is either not in a cluster or already in one.
            - `locked`: Error code returned when this manager is locked and needs the unlock key.
            - `no-quorum`: Error code returned when the cluster has no leader or too few managers are reachable.
            - `node-unreachable`: Error code returned when the node that holds the requested data is unreachable.
            - `outcome-unknown`: Error code returned when it is unknown whether the change was applied. The client should check the current state before retrying.
            - `timeout`: Error code returned when the request times out in the daemon.
            - `compacted`: Error code returned when a watch's start revision has been compacted and is no longer available.
            - `internal`: Error code for an internal error. The daemon log contains the details.
        message:
          type: string
          description: A human-readable description of the error and how to fix it.
        problems:
          type: array
          items:
            $ref: '#/components/schemas/ManifestProblem'
          description: The individual errors and their locations, if the code is `invalid-manifest`.
        volumes:
          type: array
          items:
            type: string
          description: The volumes that the request must name, if the code is `abandon-required`.
    ExecRequest:
      description: A request to run an additional command in a task's container.
      type: object
      properties:
        command:
          type: array
          items:
            type: string
          description: The executable and its arguments.
        input:
          type: boolean
          description: Whether to attach the client's input to the command's standard input.
        terminal:
          type: boolean
          description: Whether to allocate a pseudo-terminal.
        user:
          type: string
          description: The user name or ID, optionally with a group; empty to use the container's user.
        directory:
          type: string
          description: The working directory; empty to use the container's working directory.
        environment:
          type: array
          items:
            type: string
          description: Additional environment variables, as `NAME=value`.
    ExecView:
      description: The status of a command executed in a task's container.
      type: object
      required: [id, running, exitCode]
      properties:
        id:
          type: string
          description: The exec ID.
        running:
          type: boolean
          description: Whether the command is running; false until its connection has been opened.
        exitCode:
          type: integer
          format: int32
          description: The command's exit code, or 0 while it is running.
    FailoverView:
      description: A failover that can start, or that is in progress.
      type: object
      required: [volumes, primary, nodeId, node, capturedAt, warnings]
      properties:
        volumes:
          type: array
          items:
            type: string
          description: The names of the volumes that fail over together, sorted.
        primary:
          type: string
          description: The hostname of the node to which they are bound.
        nodeId:
          type: string
          description: The ID of the node that has the standby copy.
        node:
          type: string
          description: The hostname of that node.
        capturedAt:
          type: string
          format: date-time
          description: The copy has every write that was acknowledged before this time.
        downSince:
          type: [string, 'null']
          format: date-time
          description: The time at which the primary went down, or null if it is up or was removed.
        warnings:
          type: array
          items:
            type: string
          description: The risks for which the start requires force, followed by the data that stays behind.
    FailoverViewRequest:
      description: A request to start a failover.
      type: object
      properties:
        notBefore:
          type: [string, 'null']
          format: date-time
          description: The earliest `capturedAt` to accept, or null to accept any.
    FloatingAddressView:
      description: A floating address and its holder.
      type: object
      required: [id, name, labels, spec, createdAt, address, holder, hook, nodes, health]
      properties:
        id:
          type: string
          description: The ID of the floating address.
        name:
          type: string
          description: The name of the floating address.
        labels:
          type: object
          additionalProperties:
            type: string
          description: The labels of the floating address.
        spec:
          type: object
          description: The spec of the manifest. Only administrators see the hook's command and variable
            values.
        createdAt:
          type: string
          format: date-time
          description: The commit time of the creation.
        address:
          type: string
          description: The IP address, or empty if the holder only runs a hook.
        holder:
          type: string
          description: The name of the node that holds the address, or empty if there is none or the cluster
            has no quorum.
        heldSince:
          type: [string, 'null']
          format: date-time
          description: The time since which the holder has reported the address, if there is a holder.
        hook:
          type: string
          description: The state of the holder's hook, which is `none`, `pending`, `succeeded`, or `failed`.
        nodes:
          type: array
          items:
            $ref: '#/components/schemas/FloatingAddressViewCandidate'
          description: The state on each node by name, or empty without a quorum.
        health:
          $ref: '#/components/schemas/HealthView'
          description: The health condition.
    FloatingAddressViewCandidate:
      description: The state of a floating address on one node.
      type: object
      required: [name, state, interfaceName, message]
      properties:
        name:
          type: string
          description: The name of the node.
        state:
          type: string
          description: One of `holding`, `ready`, `leaving`, `degraded`, `unable`, `excluded`, `down`, and
            `unknown`.
        interfaceName:
          type: string
          description: The interface that has or would get the address, or empty.
        message:
          type: string
          description: Why the node can or cannot hold the address.
    GitSourceView:
      description: The API representation of a Git source and its status. Secrets appear only by name.
      type: object
      required: [id, name, labels, spec, health, generation, observedGeneration, syncs, drift, createdAt,
        updatedAt]
      properties:
        id:
          type: string
          description: The source ID.
        name:
          type: string
          description: The source name.
        labels:
          type: object
          additionalProperties:
            type: string
          description: The source's labels.
        spec:
          type: object
          description: The `spec` of the source's manifest, without the fields that are empty or false.
        health:
          $ref: '#/components/schemas/HealthView'
          description: The condition.
        generation:
          type: integer
          format: int64
          description: Increases whenever the current commit must be applied again.
        observedGeneration:
          type: integer
          format: int64
          description: The generation of the latest sync or failed poll, or 0 if there is none.
        syncs:
          type: array
          items:
            $ref: '#/components/schemas/GitSourceViewSync'
          description: The most recent syncs, newest first.
        drift:
          type: array
          items:
            $ref: '#/components/schemas/GitSourceViewDifference'
          description: The manual changes since the latest sync.
        quota:
          oneOf:
            - $ref: '#/components/schemas/QuotaView'
            - type: 'null'
          description: The quota of a source with the deployer role and its use, otherwise null.
        createdAt:
          type: string
          format: date-time
          description: The commit time of the source's creation.
        updatedAt:
          type: string
          format: date-time
          description: The commit time of the last change to its spec or status.
    GitSourceViewCreateRequest:
      description: A request to create a source together with its secrets.
      type: object
      required: [manifest]
      properties:
        manifest:
          type: string
          description: A `GitSource` manifest in YAML or JSON.
        token:
          type: string
          description: The HTTP password or access token to store, or empty. An SSH source can use one only
            to report statuses.
        sshKey:
          type: string
          description: The SSH private key to store; if it is empty and an SSH source names no key, a deploy
            key is generated.
        webhook:
          type: boolean
          description: Whether to generate a webhook secret.
    GitSourceViewCreated:
      description: The values that a user must enter on the Git server. Each is empty if it does not apply.
      type: object
      required: [deployKey, hostKey, webhookUrls, webhookSecret, warnings]
      properties:
        deployKey:
          type: string
          description: The public half of the generated deploy key.
        hostKey:
          type: string
          description: The fingerprint of the SSH host key that was trusted on first use.
        webhookUrls:
          type: array
          items:
            type: string
          description: The URL of the webhook on each manager.
        webhookSecret:
          type: string
          description: The generated webhook secret, which cannot be read again.
        warnings:
          type: array
          items:
            type: string
          description: Warnings about the manifest.
    GitSourceViewDifference:
      description: A manual change to an object that a Git source manages.
      type: object
      required: [kind, name, field, change, author]
      properties:
        kind:
          type: string
          description: The object's kind.
        name:
          type: string
          description: The object's name.
        field:
          type: string
          description: The changed field, or empty if the whole object was added or removed.
        change:
          type: string
          description: A description of the change, without confidential values.
        author:
          type: string
          description: The user and the operation that made the change, or empty if unknown.
    GitSourceViewSync:
      description: One attempt to apply a commit.
      type: object
      required: [number, commit, author, subject, generation, selfHeal, at, outcome, message, changes, problems]
      properties:
        number:
          type: integer
          format: int64
          description: The position in the source's history, starting at 1.
        commit:
          type: string
          description: The full commit ID.
        author:
          type: string
          description: The commit's author, as the commit states it. It is not verified.
        subject:
          type: string
          description: The first line of the commit message.
        generation:
          type: integer
          format: int64
          description: The source's generation at the time of the attempt.
        selfHeal:
          type: boolean
          description: Whether the commit was applied again to revert manual changes.
        at:
          type: string
          format: date-time
          description: The time of the attempt.
        outcome:
          type: string
          description: '`Progressing`, `Converged`, `RolledBack`, `Failed`, `Superseded`, `Rejected`, or
            `Blocked`.'
        message:
          type: string
          description: The reason for the outcome, the warnings of a converged commit, or empty.
        changes:
          type: array
          items:
            type: string
          description: Summaries of the changed objects.
        problems:
          type: array
          items:
            type: string
          description: 'The errors and warnings, each as `file:line:column: message`.'
    HealthView:
      description: The health condition of a stack, service, node, Git source or cluster.
      type: object
      required: [state, reason, message, since, remedies, warnings]
      properties:
        state:
          type: string
          description: '`Healthy`, `Progressing`, or `Degraded`.'
        reason:
          type: string
          description: The cause of the state as a CamelCase word, for example `CrashLoop`. A later release
            can add reasons.
        message:
          type: string
          description: A human-readable explanation.
        since:
          type: string
          format: date-time
          description: The time at which the condition began, as far as the cluster has a record of it.
        remedies:
          type: array
          items:
            $ref: '#/components/schemas/ReasonViewRemedy'
          description: The commands that resolve or diagnose a degraded condition. The first one never loses
            data. A manager of an earlier release sends none.
        warnings:
          type: array
          items:
            type: string
          description: What a healthy condition does not prove, such as the error rate of an update that
            had too few requests. Commands that wait for the object print them.
    HostView:
      description: A host's resources and software versions, as reported by its agent.
      type: object
      required: [hostname, os, architecture, nanoCpus, memoryBytes, genericResources, engineVersion, engineLabels,
        plugins, runtime, skepVersion, namedResources]
      properties:
        hostname:
          type: string
          description: The hostname reported by the engine or the kernel.
        os:
          type: string
          description: The operating system, for example `linux`.
        architecture:
          type: string
          description: The CPU architecture, for example `x86_64`.
        nanoCpus:
          type: integer
          format: int64
          description: The CPU capacity, in billionths of a CPU.
        memoryBytes:
          type: integer
          format: int64
          description: The total memory, in bytes.
        genericResources:
          type: object
          additionalProperties:
            type: integer
            format: int64
          description: The quantities of user-defined resources, by name.
        engineVersion:
          type: string
          description: The container engine's version, or empty if there is no engine.
        engineLabels:
          type: object
          additionalProperties:
            type: string
          description: The labels from the engine's configuration.
        plugins:
          type: array
          items:
            type: string
          description: The engine's plugins, as `type/name`.
        runtime:
          type: string
          description: '`docker`, or `simulated` if the node does not run real containers.'
        skepVersion:
          type: string
          description: The agent's version.
        namedResources:
          type: object
          additionalProperties:
            type: array
            items:
              type: string
          description: The names of the generic resources that have names, by kind.
    HttpProxyView:
      description: The HTTP proxy of a node.
      type: object
      required: [environment]
      properties:
        environment:
          type: object
          additionalProperties:
            type: string
          description: The variables for the node's helper containers, which can contain credentials; empty
            if the node has no proxy.
    IdentityProviderView:
      description: The API representation of an identity provider.
      type: object
      required: [id, name, labels, spec, createdAt, sessions, login, problem]
      properties:
        id:
          type: string
        name:
          type: string
        labels:
          type: object
          additionalProperties:
            type: string
        spec:
          type: object
          description: The `spec` of the provider's manifest.
        createdAt:
          type: string
          format: date-time
          description: The commit time of the provider's creation.
        sessions:
          type: integer
          format: int64
          description: The number of valid sessions.
        login:
          type: string
          description: The arguments with which `skep login` finds and verifies the managers.
        problem:
          type: string
          description: Why sessions cannot be renewed, or empty.
    IdentityView:
      description: The identity under which the daemon handles a client's requests.
      type: object
      required: [name, access]
      properties:
        name:
          type: string
          description: The name that events and the audit log record.
        access:
          type: object
          description: 'The client''s rights: `role` (`VIEWER`, `DEPLOYER` or `ADMIN`), the patterns of
            the `stacks` that a deployer manages, its `grants`, such as `BIND_MOUNTS`, the `domains` to
            which its routes are limited, and its `quota` if one is set.'
        session:
          oneOf:
            - $ref: '#/components/schemas/SessionView'
            - type: 'null'
          description: The origin of the client's session, or null if it has not signed in with a provider.
    ImageCheckRequest:
      description: Asks which layers of an image must be uploaded.
      type: object
      required: [architecture, layers, bytes]
      properties:
        architecture:
          type: string
          description: The image's CPU architecture, such as `amd64`.
        layers:
          type: array
          items:
            type: string
          description: The diff IDs of the layers, each in the form `sha256:HEX`.
        bytes:
          type: integer
          format: int64
          description: The size of the whole image, or 0 if unknown.
    ImageCheckView:
      description: The layers that the cluster does not have.
      type: object
      required: [missing]
      properties:
        missing:
          type: array
          items:
            type: string
          description: The distinct diff IDs of the layers to upload, in the order of the request.
    ImagePushRequest:
      description: Completes the push of an image whose layers were uploaded.
      type: object
      required: [config]
      properties:
        config:
          type: string
          description: The exact bytes of the image configuration in Base64, or empty to use the configuration
            that the cluster already stores under any name.
    ImageSpaceView:
      description: The space that further images may use on a node.
      type: object
      required: [maxBytes, spareBytes]
      properties:
        maxBytes:
          type: integer
          format: int64
          description: The space until the disk is nearly full, for an image that is needed.
        spareBytes:
          type: integer
          format: int64
          description: The part of it that can be used without approaching disk pressure.
    IngressView:
      description: The API representation of the settings of the proxy that serves all routes.
      type: object
      required: [id, name, labels, spec]
      properties:
        id:
          type: string
          description: The ID of the Ingress, or empty if the cluster has none and uses the default settings.
        name:
          type: string
          description: The name, which is always `default`.
        labels:
          type: object
          additionalProperties:
            type: string
          description: The labels of the Ingress.
        spec:
          type: object
          description: The effective settings, in the format of a manifest.
    JobView:
      description: A job that runs on a schedule or on request, as returned by the native API.
      type: object
      required: [name, stack, schedule, timezone, suspended, runs]
      properties:
        name:
          type: string
          description: The name of the job's service.
        stack:
          type: string
          description: The name of the job's stack.
        schedule:
          type: string
          description: The cron expression, or empty if the job runs only on request.
        timezone:
          type: string
          description: The time zone of the schedule.
        suspended:
          type: boolean
          description: Whether the schedule is suspended.
        nextRunAt:
          type: [string, 'null']
          format: date-time
          description: The next due time, or null if there is no schedule or it is suspended.
        runs:
          type: array
          items:
            $ref: '#/components/schemas/JobViewRunView'
          description: The retained runs, newest first.
    JobViewRunView:
      description: One run of a job.
      type: object
      required: [number, state, message, tasks]
      properties:
        number:
          type: integer
          format: int32
          description: The run's number, which is also the slot of its tasks.
        state:
          type: string
          description: '`queued`, `running`, `succeeded`, `failed` or `timed-out`.'
        dueAt:
          type: [string, 'null']
          format: date-time
          description: The due time, or null for a run on request.
        startedAt:
          type: [string, 'null']
          format: date-time
          description: The start time, or null while the run is queued.
        finishedAt:
          type: [string, 'null']
          format: date-time
          description: The end time, or null if the run has not finished.
        message:
          type: string
          description: The cause of a failure, the reason why the run is waiting, or empty.
        tasks:
          type: array
          items:
            type: string
          description: The IDs of the run's tasks, oldest first.
    JoinToken:
      description: The token and manager address that a node needs to join the cluster.
      type: object
      required: [role, token, address]
      properties:
        role:
          type: string
          description: 'The role that the token grants: `worker` or `manager`.'
        token:
          type: string
          description: The join token, in the form `SWMTKN-1-…`.
        address:
          type: string
          description: The `host:port` address of the manager that handled the request.
    JoinTokenRotateRequest:
      description: A request to rotate a join token. The old token becomes invalid.
      type: object
      required: [role]
      properties:
        role:
          type: string
          description: The token's role, `worker` or `manager`.
    LayerQuery:
      description: A manager's query of one node's layer store.
      type: object
      properties:
        client:
          type: string
          description: The name of the client that pushes, or empty if the cluster itself asks.
        administrator:
          type: boolean
          description: Whether the client may use all space before the disk's margin.
        digests:
          type: array
          items:
            type: string
          description: Selects the blobs with these digests, and the images that have one of them as their
            configuration, together with their layers.
        all:
          type: boolean
          description: Whether to select everything instead.
        keep:
          type: boolean
          description: Whether to keep the selected blobs for an hour, or until the client's push ends.
        release:
          type: boolean
          description: Whether the client no longer needs the selected blobs on this node.
    LayerStoreView:
      description: The part of a node's layer store that a `LayerQuery` selects. It can come from a compromised
        worker, so invalid values are rejected.
      type: object
      required: [roomBytes, spareBytes, blobs, images, leaving]
      properties:
        roomBytes:
          type: integer
          format: int64
          description: How many more bytes the query's client may store.
        spareBytes:
          type: integer
          format: int64
          description: How many more bytes fit without approaching disk pressure.
        blobs:
          type: array
          items:
            $ref: '#/components/schemas/LayerStoreViewBlob'
          description: The selected blobs, and those of the selected images.
        images:
          type: array
          items:
            $ref: '#/components/schemas/LayerStoreViewImage'
          description: The selected images.
        leaving:
          type: boolean
          description: Whether the node is about to leave the cluster, so that its copies do not count.
    LayerStoreViewBlob:
      description: A layer or an image configuration.
      type: object
      required: [digest, storedDigest, bytes, unpackedBytes]
      properties:
        digest:
          type: string
          description: The digest of the uncompressed content, which is a layer's diff ID.
        storedDigest:
          type: string
          description: The digest of the file, which differs if it is compressed with gzip.
        bytes:
          type: integer
          format: int64
          description: The size of the file.
        unpackedBytes:
          type: integer
          format: int64
          description: The size of the uncompressed content.
    LayerStoreViewImage:
      description: The record of an image, which keeps its configuration and layers from being collected.
      type: object
      required: [name, layers, pushedAt, pushedBy]
      properties:
        name:
          type: string
          description: The reference of the image.
        layers:
          type: array
          items:
            type: string
          description: The diff IDs, from the base to the top.
        pushedAt:
          type: string
          format: date-time
          description: The time of the latest push, which also serves as the record's version.
        pushedBy:
          type: array
          items:
            type: string
          description: The first clients that pushed the image.
    ManifestProblem:
      description: An error or warning about a manifest.
      type: object
      required: [severity, file, line, column, message, reason]
      properties:
        severity:
          type: string
          description: '`error` or `warning`.'
        file:
          type: string
          description: The file name as the user specified it, `-` for standard input, or empty if no file
            applies.
        line:
          type: integer
          format: int32
          description: The 1-based line number, or 0 if the location is unknown.
        column:
          type: integer
          format: int32
          description: The 1-based column number, or 0 if the location is unknown.
        message:
          type: string
          description: A description of the problem and how to fix it.
        reason:
          type: string
          description: The code of a warning about the effect of a change (see docs/reference/reasons.md),
            or empty.
    MetricHistoryView:
      description: The past resource usage and traffic of a service, route or node.
      type: object
      required: [from, to, stepSeconds, points, missing, warnings]
      properties:
        from:
          type: string
          format: date-time
          description: The start of the first step.
        to:
          type: string
          format: date-time
          description: The current time of the node that responded.
        stepSeconds:
          type: integer
          format: int32
          description: The length of each step, in seconds.
        points:
          type: array
          items:
            $ref: '#/components/schemas/MetricHistoryViewPoint'
          description: The steps that have samples, oldest first.
        missing:
          type: array
          items:
            $ref: '#/components/schemas/UsageViewUnresponsiveNode'
          description: The nodes that did not respond, whose samples the points lack.
        warnings:
          type: array
          items:
            type: string
          description: Other reasons why the points may be incomplete.
    MetricHistoryViewPoint:
      description: The averages of one step. A value is null if it was not measured.
      type: object
      required: [at, sampledSeconds]
      properties:
        at:
          type: string
          format: date-time
          description: The start of the step.
        sampledSeconds:
          type: integer
          format: int32
          description: How much of the step has samples, in seconds.
        cpu:
          type: [number, 'null']
          format: double
          description: The CPU usage, in cores.
        memoryBytes:
          type: [number, 'null']
          format: double
          description: The memory usage, excluding reclaimable memory.
        diskBytes:
          type: [number, 'null']
          format: double
          description: The size of a service's containers, logs and writable volumes, or the used space
            on a node's disks.
        requestsPerSecond:
          type: [number, 'null']
          format: double
          description: The rate of responses from routes.
        errorsPerSecond:
          type: [number, 'null']
          format: double
          description: The rate of responses with a 5xx status.
        latencyMillis:
          type: [number, 'null']
          format: double
          description: The average response time, in milliseconds.
    NetworkCheckView:
      description: The result of testing the network between all nodes.
      type: object
      required: [nodes, tested, problems, skipped]
      properties:
        nodes:
          type: integer
          format: int32
          description: The number of nodes in the cluster.
        tested:
          type: integer
          format: int32
          description: The number of nodes that probed their peers.
        problems:
          type: array
          items:
            $ref: '#/components/schemas/NetworkCheckViewFinding'
          description: The problems that were found.
        skipped:
          type: array
          items:
            $ref: '#/components/schemas/NetworkCheckViewFinding'
          description: The nodes that cannot be tested, for example because they are simulated.
    NetworkCheckViewFinding:
      description: A finding about one or more nodes.
      type: object
      required: [type, nodes, message]
      properties:
        type:
          type: string
          description: The `type` of a `NodeViewCondition`, `clock-skew`, `no-response`, or `not-tested`.
        nodes:
          type: array
          items:
            type: string
          description: The hostnames of the affected nodes, starting with the most likely cause.
        message:
          type: string
          description: What is wrong and how to fix it.
    NetworkProbeView:
      description: The result of probing the paths from one node to all other nodes.
      type: object
      required: [tunnels]
      properties:
        tunnels:
          type: array
          items:
            $ref: '#/components/schemas/NetworkProbeViewTunnel'
          description: The tunnels through which the node probed at least one other node.
    NetworkProbeViewFailure:
      description: A node that did not reply to full-size probes.
      type: object
      required: [node, mtu]
      properties:
        node:
          type: string
          description: The node ID.
        mtu:
          type: integer
          format: int32
          description: The largest MTU that works between the hosts in bytes, or 0 if there was no reply.
    NetworkProbeViewTunnel:
      description: The result for one tunnel.
      type: object
      required: [encrypted, port, peers, failures]
      properties:
        encrypted:
          type: boolean
          description: Whether the tunnel uses WireGuard instead of plain VXLAN.
        port:
          type: integer
          format: int32
          description: The tunnel's UDP port.
        peers:
          type: integer
          format: int32
          description: The number of nodes that were probed.
        failures:
          type: array
          items:
            $ref: '#/components/schemas/NetworkProbeViewFailure'
          description: The nodes that did not reply to full-size probes.
    NetworkView:
      description: The API representation of a network.
      type: object
      required: [id, name, driver, attachable, internal, ipv6, encrypted, options, subnets, labels, spec,
        stack, version, createdAt, updatedAt, vni, pools, used, capacity, loadBalancers, waitingOn]
      properties:
        id:
          type: string
          description: The network ID.
        name:
          type: string
          description: The network name.
        driver:
          type: string
          description: The network driver, for example `overlay`.
        attachable:
          type: boolean
          description: Whether standalone containers can attach to the network.
        internal:
          type: boolean
          description: Whether external access is disabled.
        ipv6:
          type: boolean
          description: Whether IPv6 is enabled.
        encrypted:
          type: boolean
          description: Whether traffic between nodes is encrypted, by an option or the cluster setting.
        options:
          type: object
          additionalProperties:
            type: string
          description: The driver options.
        subnets:
          type: array
          items:
            type: string
          description: The user-specified subnets, or empty if the subnet is allocated automatically.
        labels:
          type: object
          additionalProperties:
            type: string
          description: The network's labels.
        spec:
          type: object
          description: The `spec` of the network's manifest.
        stack:
          type: string
          description: The stack that the network belongs to, or empty if none.
        version:
          type: integer
          format: int64
          description: The revision at which the spec was last written.
        createdAt:
          type: string
          format: date-time
          description: The commit time of the network's creation.
        updatedAt:
          type: string
          format: date-time
          description: The commit time of the last update.
        vni:
          type: integer
          format: int32
          description: The VXLAN network identifier, or 0 if not yet allocated.
        pools:
          type: array
          items:
            $ref: '#/components/schemas/NetworkViewPool'
          description: The address pools, or empty if not yet allocated.
        used:
          type: integer
          format: int32
          description: The number of allocated addresses.
        capacity:
          type: integer
          format: int64
          description: The total number of allocatable addresses.
        loadBalancers:
          type: object
          additionalProperties:
            type: string
          description: The address of each node's load balancer, by node ID.
        waitingOn:
          type: string
          description: The reason why allocation is incomplete, or empty if it is complete.
        waitReason:
          oneOf:
            - $ref: '#/components/schemas/ReasonView'
            - type: 'null'
          description: The code, arguments and remedies of `waitingOn`, or null if that is empty.
    NetworkViewCreateRequest:
      description: A request to create a network.
      type: object
      required: [name]
      properties:
        name:
          type: string
          description: The network name.
        driver:
          type: string
          description: The network driver; empty means `overlay`.
        attachable:
          type: boolean
          description: Whether standalone containers can attach to the network.
        internal:
          type: boolean
          description: Whether external access is disabled.
        ipv6:
          type: boolean
          description: Whether IPv6 is enabled.
        options:
          type: object
          additionalProperties:
            type: string
          description: The driver options.
        subnets:
          type: array
          items:
            type: string
          description: The subnets in CIDR notation, or empty to allocate one automatically.
        gateways:
          type: array
          items:
            type: string
          description: The gateway addresses, at most one per subnet.
        ranges:
          type: array
          items:
            type: string
          description: The CIDR ranges from which addresses are allocated, at most one per subnet.
        labels:
          type: object
          additionalProperties:
            type: string
          description: The network's labels.
    NetworkViewPool:
      description: An address pool of a network.
      type: object
      required: [subnet, gateway, range]
      properties:
        subnet:
          type: string
          description: The subnet in CIDR notation.
        gateway:
          type: string
          description: The gateway address, which is the same on every node.
        range:
          type: string
          description: The range from which addresses are allocated, or empty for the entire subnet.
    NodeLog:
      description: The log of a task's container that a node can provide, even if the task no longer exists.
      type: object
      required: [container, task, name, service, serviceId, stack, createdAt, endedAt, archived, truncated,
        error, healthOutput]
      properties:
        container:
          type: string
          description: The container ID.
        task:
          type: string
          description: The task ID.
        name:
          type: string
          description: '`service.slot`, or the service name for a task of a global service.'
        service:
          type: string
          description: The service name.
        serviceId:
          type: string
          description: The service ID, or empty if the archived log is damaged.
        stack:
          type: string
          description: The stack name, or empty if the service belongs to no stack.
        createdAt:
          type: string
          format: date-time
          description: The time at which the container was created.
        endedAt:
          type: string
          format: date-time
          description: The time at which the container exited, or a later time if that is unknown.
        archived:
          type: boolean
          description: Whether the log is in the node's archive, as opposed to its engine.
        truncated:
          type: boolean
          description: Whether only the last lines were archived.
        error:
          type: string
          description: The task's error, or empty if it did not fail or the log is not archived.
        healthOutput:
          type: string
          description: The start of the output of a failed health check, or empty.
    NodeLogPage:
      description: The logs of one node.
      type: object
      required: [logs]
      properties:
        logs:
          type: array
          items:
            $ref: '#/components/schemas/NodeLog'
          description: The logs, in no particular order.
    NodeStatusView:
      description: The disks and certificates of a node, which are not part of the cluster state.
      type: object
      required: [disks, certificates, hostname, addressProblem, historyWarnings]
      properties:
        disks:
          type: array
          items:
            $ref: '#/components/schemas/NodeStatusViewDisk'
          description: The filesystems that the node could measure.
        certificates:
          type: array
          items:
            $ref: '#/components/schemas/NodeStatusViewCertificate'
          description: The node certificate and the root CA certificate.
        imageSpace:
          oneOf:
            - $ref: '#/components/schemas/ImageSpaceView'
            - type: 'null'
          description: The space for further images, or null if it is unknown or not limited.
        dashboard:
          oneOf:
            - $ref: '#/components/schemas/DashboardView'
            - type: 'null'
          description: The status of the dashboard, or null unless this node is to serve it.
        hostname:
          type: string
          description: The host's own name, which can differ from the node's; empty in skep 0.1.
        addressProblem:
          type: string
          description: The advertised address that the host has lost and the remedy, or empty.
        historyWarnings:
          type: array
          items:
            type: string
          description: The recent problems of the node's metric history, with their remedies.
    NodeStatusViewCertificate:
      description: The validity period of a certificate.
      type: object
      required: [node, name, notBefore, notAfter]
      properties:
        node:
          type: string
          description: The node's hostname.
        name:
          type: string
          description: '`node` or `root`.'
        notBefore:
          type: string
          format: date-time
          description: The start of the validity period.
        notAfter:
          type: string
          format: date-time
          description: The expiry time.
    NodeStatusViewDisk:
      description: The usage of a filesystem.
      type: object
      required: [node, name, usedPercent, freeBytes]
      properties:
        node:
          type: string
          description: The node's hostname.
        name:
          type: string
          description: '`state` for skep''s data directory, or `images` for the engine''s images.'
        usedPercent:
          type: integer
          format: int32
          description: The used space as a percentage, as `df` reports it.
        freeBytes:
          type: integer
          format: int64
          description: The available space, in bytes.
    NodeSuspensionsView:
      description: The suspensions that a node's proxy enforces.
      type: object
      required: [known, versions]
      properties:
        known:
          type: boolean
          description: False if the node cannot verify the configuration of all proxy processes.
        versions:
          type: object
          additionalProperties:
            type: integer
            format: int64
          description: The version of each host's suspension, or 0 while earlier requests are in progress.
    NodeView:
      description: The API representation of a node.
      type: object
      required: [id, hostname, self, role, availability, state, message, conditions, health, address, labels,
        spec, host, tasks, version, createdAt, updatedAt]
      properties:
        id:
          type: string
          description: The node ID.
        hostname:
          type: string
          description: The node's hostname.
        self:
          type: boolean
          description: Whether this is the node that handled the request.
        role:
          type: string
          description: '`worker` or `manager`.'
        availability:
          type: string
          description: '`active`, `pause`, or `drain`.'
        state:
          type: string
          description: '`unknown`, `down`, `ready`, or `disconnected`.'
        message:
          type: string
          description: The reason for the state, or empty if there is none.
        conditions:
          type: array
          items:
            $ref: '#/components/schemas/NodeViewCondition'
          description: The node's network problems; empty if the node is down.
        health:
          $ref: '#/components/schemas/HealthView'
          description: The health condition.
        address:
          type: string
          description: The source address of the node's session.
        manager:
          oneOf:
            - $ref: '#/components/schemas/NodeViewManagerStatus'
            - type: 'null'
          description: The manager status, or null for a worker.
        labels:
          type: object
          additionalProperties:
            type: string
          description: The node labels, which placement constraints can match.
        spec:
          type: object
          description: The `spec` of the node's manifest.
        host:
          $ref: '#/components/schemas/HostView'
          description: The host's resources and software versions.
        tasks:
          type: integer
          format: int32
          description: The number of tasks that are assigned to the node and are not being shut down.
        version:
          type: integer
          format: int64
          description: The revision at which the spec was last written.
        createdAt:
          type: string
          format: date-time
          description: The time at which the node joined.
        updatedAt:
          type: string
          format: date-time
          description: The commit time of the last spec update.
    NodeViewAddress:
      description: A node's part in a floating address, for which drains and maintenance wait.
      type: object
      required: [name, state, message]
      properties:
        name:
          type: string
          description: The name of the floating address.
        state:
          type: string
          enum: [serving, moving, blocked, stranded, unready, idle]
          description: |-
            The node's state for the address. Allowed values:

            - `serving`: The node receives the address's clients.
            - `moving`: The node is leaving, and serves until another node has taken over.
            - `blocked`: The node is leaving, but its successor is not ready, or the hook has failed there.
            - `stranded`: The node is leaving, but no other node can take the address.
            - `unready`: The node is an active candidate, but is not ready to serve the address.
            - `idle`: The node does not receive the address's clients, and is ready if it has to be.
        message:
          type: string
          description: A description of the state.
    NodeViewCondition:
      description: A network problem that requires operator action. It does not affect the node's state.
      type: object
      required: [type, message]
      properties:
        type:
          type: string
          description: '`peer-unreachable`, `mtu-too-large`, `firewall-broken`, `subnet-conflict`, `address-conflict`,
            `network-failed`, `proxy-failed`, `engine-setting`, or `open-file-limit`.'
        message:
          type: string
          description: What is wrong and how to fix it.
    NodeViewDetail:
      description: A node with the additional details returned by inspect.
      type: object
      required: [node, trustRoot, issuer, removalBlockers, removalVolumes, budgetMembers, floatingAddresses]
      properties:
        node:
          $ref: '#/components/schemas/NodeView'
          description: The node summary.
        trustRoot:
          type: string
          description: The PEM-encoded root certificate that the node trusts, or empty if the cluster no
            longer has it.
        issuer:
          type: string
          description: The PEM-encoded certificate of the root that signed the node's certificate, or empty
            if the cluster no longer has it.
        removalBlockers:
          type: array
          items:
            type: string
          description: The reasons why removing the node after a drain would abandon data.
        removalVolumes:
          type: array
          items:
            type: string
          description: The volumes with that data, which a removal must name.
        budgetMembers:
          type: array
          items:
            $ref: '#/components/schemas/NodeViewMember'
          description: The node's desired tasks that have a disruption budget.
        drainObstacle:
          oneOf:
            - $ref: '#/components/schemas/ReasonView'
            - type: 'null'
          description: Why a disruption budget blocks a drain until an operator acts, or null.
        floatingAddresses:
          type: array
          items:
            $ref: '#/components/schemas/NodeViewAddress'
          description: The node's part in each floating address.
    NodeViewManagerStatus:
      description: The Raft status of a manager.
      type: object
      required: [leader, reachability, address, raftAddress, alarm]
      properties:
        leader:
          type: boolean
          description: Whether the manager is the leader.
        reachability:
          type: string
          description: 'Whether the leader can replicate its Raft log to the manager: `reachable`, `unreachable`,
            or `unknown`.'
        address:
          type: string
          description: The `host:port` address of the manager's API.
        raftAddress:
          type: string
          description: The `host:port` address at which the other managers reach the manager for Raft replication.
        alarm:
          type: string
          description: A condition that prevents the manager from working and requires operator action,
            or empty if none is known.
    NodeViewMember:
      description: A task that has a disruption budget.
      type: object
      required: [taskId, mayStayStopped]
      properties:
        taskId:
          type: string
          description: The task's ID.
        mayStayStopped:
          type: boolean
          description: Whether a drain leaves the task stopped, while its budget keeps other members running.
    NodeViewPatch:
      description: A partial update of a node.
      type: object
      properties:
        role:
          type: [string, 'null']
          description: '`manager` or `worker`, or null to leave the role unchanged.'
        availability:
          type: [string, 'null']
          description: '`active`, `pause`, or `drain`, or null to leave the availability unchanged.'
        labelsAdd:
          type: object
          additionalProperties:
            type: string
          description: The labels to add or update.
        labelsRemove:
          type: array
          items:
            type: string
          description: The label keys to remove; the request is rejected if a key does not exist.
        dedicated:
          type: [string, 'null']
          description: The name that a service must request to run on the node, an empty string to remove
            it, or null to leave it unchanged.
    NodeViewRenameRequest:
      description: A request to give a node another name.
      type: object
      required: [name]
      properties:
        name:
          type: string
          description: The new name, which no other node may have.
    NotificationTestView:
      description: The results of testing a notification.
      type: object
      required: [node, results]
      properties:
        node:
          type: string
          description: The name of the leader, which sent the messages.
        results:
          type: array
          items:
            $ref: '#/components/schemas/NotificationTestViewResult'
          description: One result for the destination and one for the heartbeat, if they are configured.
    NotificationTestViewResult:
      description: The result of one attempt.
      type: object
      required: [type, problem]
      properties:
        type:
          type: string
          description: '`email`, `webhook`, or `heartbeat`.'
        problem:
          type: string
          description: The reason why it failed, or empty if it succeeded.
    NotificationView:
      description: The API representation of a notification and its delivery status. Secrets appear only
        by name.
      type: object
      required: [id, name, labels, spec, problem, heartbeatProblem, version, createdAt, updatedAt]
      properties:
        id:
          type: string
          description: The notification ID.
        name:
          type: string
          description: The notification name.
        labels:
          type: object
          additionalProperties:
            type: string
          description: The notification's labels.
        spec:
          type: object
          description: The `spec` of the notification's manifest; the URLs, header values, body, SMTP login
            and recipients are hidden unless the client is an administrator.
        problem:
          type: string
          description: The reason why delivery is failing, or empty if it is healthy.
        heartbeatProblem:
          type: string
          description: The reason why heartbeats are failing, or empty.
        version:
          type: integer
          format: int64
          description: The revision of the last update.
        createdAt:
          type: string
          format: date-time
          description: The commit time of the notification's creation.
        updatedAt:
          type: string
          format: date-time
          description: The commit time of the last update.
    OutdatedImageView:
      description: A service whose image tag has moved, or could not be checked.
      type: object
      required: [service, stack, tag, current, latest, follows, status, command]
      properties:
        service:
          type: string
          description: The service's name.
        stack:
          type: string
          description: The service's stack, or empty.
        tag:
          type: string
          description: The image reference without a digest.
        current:
          type: string
          description: The digest that the service has, or empty if it has none.
        latest:
          type: string
          description: The digest of the tag, or empty if the check has failed.
        follows:
          type: string
          description: '`update` or `notify` if the service follows its tag, otherwise empty.'
        status:
          type: string
          description: Why a service that follows its tag has not taken the digest, or why the check failed.
        command:
          type: string
          description: The command that takes the digest, or empty if the check has failed or a dependency
            has not rolled the digest out.
    PastFailureView:
      description: A failure of a service's task, which may no longer be in the task history.
      type: object
      required: [task, name, node, at, cause]
      properties:
        task:
          type: string
          description: The task ID.
        name:
          type: string
          description: '`service.slot`, or the service name for a task of a global service.'
        node:
          type: string
          description: The name of the task's node.
        at:
          type: string
          format: date-time
          description: The time of the failure.
        cause:
          $ref: '#/components/schemas/TaskFailureView'
          description: The error and the last output.
    PayloadView:
      description: The API representation of a secret or config, without its content.
      type: object
      required: [id, name, labels, stack, digest, sizeBytes, versions, services, outdatedServices, templateDriver,
        version, createdAt, updatedAt]
      properties:
        id:
          type: string
          description: The object's ID.
        name:
          type: string
          description: The object's name.
        labels:
          type: object
          additionalProperties:
            type: string
          description: The object's labels.
        spec:
          type: [object, 'null']
          description: The `spec` of a secret's manifest, which never includes the content; null for a config,
            whose spec is in `PayloadViewConfig`.
        stack:
          type: string
          description: The stack that the object belongs to, or empty if none.
        digest:
          type: string
          description: The keyed digest of the current content; within a cluster, equal content has the
            same digest.
        sizeBytes:
          type: integer
          format: int64
          description: The size of the current content, in bytes.
        versions:
          type: integer
          format: int32
          description: The number of retained versions, including the current one.
        services:
          type: array
          items:
            type: string
          description: The names of the services that use the object, sorted.
        outdatedServices:
          type: array
          items:
            type: string
          description: The names of the services whose spec or running tasks have an earlier version, sorted.
        templateDriver:
          type: string
          description: The template language of the content, or empty if the content is not a template.
        version:
          type: integer
          format: int64
          description: The revision at which the spec was last written.
        createdAt:
          type: string
          format: date-time
          description: The commit time of the object's creation.
        updatedAt:
          type: string
          format: date-time
          description: The commit time of the last update.
    PayloadViewConfig:
      description: A config together with its content.
      type: object
      required: [config, content]
      properties:
        config:
          $ref: '#/components/schemas/PayloadView'
          description: The config summary.
        content:
          type: string
          description: The content, encoded in base64 (RFC 4648).
        spec:
          type: [object, 'null']
          description: The `spec` of the config's manifest, or null if the client may not read the content.
    PayloadViewCreateRequest:
      description: A request to create a secret or config.
      type: object
      required: [name, content]
      properties:
        name:
          type: string
          description: The object's name.
        labels:
          type: object
          additionalProperties:
            type: string
          description: The object's labels.
        templateDriver:
          type: string
          description: '`golang` if the content is a template, otherwise empty.'
        content:
          type: string
          description: The content, encoded in base64 (RFC 4648).
    PayloadViewUpdateRequest:
      description: A request to replace the content of a secret or config.
      type: object
      required: [content]
      properties:
        content:
          type: string
          description: The content, encoded in base64 (RFC 4648).
        dryRun:
          type: boolean
          description: Whether to report the changes without applying them.
    PlacementView:
      description: The scheduler's judgment of the nodes for the next task of one slot, with the service's
        current spec. The slot's present task does not count.
      type: object
      required: [task, volume, hostPath, nodes, omittedNodes]
      properties:
        task:
          type: string
          description: The name of the slot, such as `web.2`, or of the service if it is global.
        volume:
          type: string
          description: The name of a volume that confines the slot to its current node, or empty.
        hostPath:
          type: string
          description: The source of a bind mount that confines the slot to its current node, or empty.
        nodes:
          type: array
          items:
            $ref: '#/components/schemas/PlacementViewCandidate'
          description: The suitable nodes from best to worst, and then the rejected ones. Each part has
            at most 15 entries, plus the slot's current node.
        omittedNodes:
          type: integer
          format: int32
          description: The number of nodes that are not listed.
    PlacementViewCandidate:
      description: The judgment of one node.
      type: object
      required: [node, current, rank, score, tasks, notes]
      properties:
        node:
          type: string
          description: The hostname.
        current:
          type: boolean
          description: Whether the node has the slot's task or volume.
        rank:
          type: integer
          format: int32
          description: The position among the suitable nodes from 1, or 0 if the node is rejected. All suitable
            nodes of a global service have rank 1.
        score:
          type: integer
          format: int32
          description: The sum of the weights of the service's preferences.
        tasks:
          type: integer
          format: int32
          description: The number of the service's other tasks on the node.
        notes:
          type: array
          items:
            type: string
          description: The other facts that affect the rank, as human-readable phrases whose wording can
            change.
        rejection:
          oneOf:
            - $ref: '#/components/schemas/ReasonView'
            - type: 'null'
          description: Why the node cannot run the task, or null if it can.
    PolicyView:
      description: The API representation of a policy and its current violations.
      type: object
      required: [id, name, labels, spec, violations, version, createdAt, updatedAt]
      properties:
        id:
          type: string
          description: The policy ID.
        name:
          type: string
          description: The policy name.
        labels:
          type: object
          additionalProperties:
            type: string
          description: The policy's labels.
        spec:
          type: object
          description: The `spec` of the policy's manifest.
        violations:
          type: array
          items:
            $ref: '#/components/schemas/PolicyViewViolation'
          description: The violations in existing services, at most 1000.
        version:
          type: integer
          format: int64
          description: The revision of the last update.
        createdAt:
          type: string
          format: date-time
          description: The commit time of the policy's creation.
        updatedAt:
          type: string
          format: date-time
          description: The commit time of the last update.
    PolicyViewViolation:
      description: A policy violation in a service.
      type: object
      required: [service, path, problem]
      properties:
        service:
          type: string
          description: The service name.
        path:
          type: string
          description: The path of the offending field in Compose syntax, for example `deploy.resources.limits.memory`;
            empty if the violation applies to the whole service.
        problem:
          type: string
          description: A description of the violation.
    PortView:
      description: A published port.
      type: object
      required: [protocol, target, published, mode, preserveClientIp, hostIp]
      properties:
        protocol:
          type: string
          description: '`tcp`, `udp`, or `sctp`.'
        target:
          type: integer
          format: int32
          description: The port inside the container.
        published:
          type: integer
          format: int32
          description: The externally reachable port, or 0 if it has not been allocated yet.
        mode:
          type: string
          description: '`ingress` to publish on every node, or `host` to publish only on the task''s node.'
        preserveClientIp:
          type: boolean
          description: Whether each node forwards external clients only to its own tasks, which then see
            the client's address.
        hostIp:
          type: string
          description: The loopback address on which the port is published, or an empty string for all addresses.
    ProgressView:
      description: The progress of a service toward its spec, in one revision of the cluster state. Its
        size does not depend on the number of tasks.
      type: object
      required: [id, service, job, state, message, done, total, idle, stopping, monitorMillis, rollback,
        waitingOn, warning, errorRates, slots, failures]
      properties:
        id:
          type: string
          description: The service ID.
        service:
          type: string
          description: The service name.
        job:
          type: boolean
          description: Whether the service runs to completion as part of a deployment.
        state:
          type: string
          enum: [done, starting, monitoring, waiting-for-dependency, unschedulable, rejected, port-unavailable,
            stuck, failed, rolled-back, superseded]
          description: |-
            The state of the service, or of the change that the `change` query parameter identifies. Allowed values:

            - `done`: All slots are in the desired state, or they were before a later change.
            - `starting`: Tasks are being created, started or restarted.
            - `monitoring`: A canary is running, or the new tasks run and their error rate is being checked.
            - `waiting-for-dependency`: A `depends_on` condition is not met.
            - `unschedulable`: No node is suitable for a task, for an update that keeps the old tasks, or for a global service.
            - `rejected`: The Docker Engine rejected the configuration of the remaining tasks, which are retried.
            - `port-unavailable`: The tasks have started, but no node can open a published port.
            - `stuck`: The remaining slots have failed and have no replacement, or await a dependency that was rolled back. A slot is also briefly in this state between a task's failure and the creation of its replacement.
            - `failed`: The change has failed: its update was paused or abandoned, or most requests fail.
            - `rolled-back`: The change has failed, and was rolled back.
            - `superseded`: A later change or the removal of the service has replaced the change before it finished.
        message:
          type: string
          description: The reason why the state is not `done`; otherwise empty.
        reason:
          oneOf:
            - $ref: '#/components/schemas/ReasonView'
            - type: 'null'
          description: The failure of the change or the wait reason of the service, or null if there is
            neither or the state is `done`.
        done:
          type: integer
          format: int64
          description: The number of slots in the desired state, which is at most `total`.
        total:
          type: integer
          format: int64
          description: The desired number of slots.
        idle:
          type: boolean
          description: Whether every slot is running, blocked, finished or without a task.
        stopping:
          type: boolean
          description: Whether a task is still shutting down, which may free capacity.
        monitorMillis:
          type: integer
          format: int64
          description: How long the state must remain `done` until the service counts as stable, in milliseconds.
        rollback:
          type: string
          description: The reason for a rollback in progress; otherwise empty.
        waitingOn:
          type: string
          description: The reason why no task of the desired spec exists yet, or why the update waits for
            a disruption budget; otherwise empty.
        warning:
          type: string
          description: A problem that does not prevent convergence, or empty if there is none.
        errorRates:
          type: string
          description: The latest comparison of the error rates of new and old tasks; otherwise empty.
        slots:
          type: array
          items:
            $ref: '#/components/schemas/ProgressViewSlot'
          description: The status of each slot; empty if there are more than 20.
        failures:
          type: array
          items:
            $ref: '#/components/schemas/ProgressViewFailure'
          description: 'At most 20 tasks that explain the state: the task that made the change fail, or
            else the last failed task of each slot that is not in the desired state, followed by the tasks
            that are slow to pass their health check.'
    ProgressViewFailure:
      description: A task that terminated although it should have kept running or completed, or that is
        slow to pass its first health check.
      type: object
      required: [slot, signature, task]
      properties:
        slot:
          type: string
          description: Identifies the task's slot, which its replacements share.
        signature:
          type: string
          description: The task's error without the parts that differ between attempts, such as IDs.
        task:
          $ref: '#/components/schemas/TaskView'
          description: The task.
    ProgressViewSlot:
      description: The status of one slot.
      type: object
      required: [label, state, detail]
      properties:
        label:
          type: string
          description: The slot's label, such as `1/3`, or the node name for a global service.
        state:
          type: string
          description: The state of its newest task; empty if it has no task yet.
        detail:
          type: string
          description: The node that runs the task, or the reason why it is not running.
    PushedImageView:
      description: The result of a push.
      type: object
      required: [name, nodes, missing, warnings]
      properties:
        name:
          type: string
          description: The reference to use in a service.
        nodes:
          type: array
          items:
            type: string
          description: The names of the nodes that have the whole image on disk; empty if the image is not
            stored, because its configuration or some layers must be uploaded first.
        missing:
          type: array
          items:
            type: string
          description: The diff IDs of the layers to upload; empty if the configuration is unknown.
        warnings:
          type: array
          items:
            type: string
          description: Messages for the user, for example that only one node has the image.
    QuotaView:
      description: The amounts that count toward a quota or toward the cluster's limits.
      type: object
      required: [owner, used, limit]
      properties:
        owner:
          type: string
          description: The subject, such as `token shop-ci`, `stack shop` or `cluster`.
        used:
          $ref: '#/components/schemas/QuotaViewAmounts'
          description: The amounts in use.
        limit:
          $ref: '#/components/schemas/QuotaViewAmounts'
          description: The limits, including defaults; 0 means no limit.
    QuotaViewAmounts:
      description: An amount of everything that a quota limits.
      type: object
      properties:
        tasks:
          type: integer
          format: int64
          description: The number of tasks.
        nanoCpus:
          type: integer
          format: int64
          description: The reserved CPU, in billionths of a CPU.
        memoryBytes:
          type: integer
          format: int64
          description: The reserved memory.
        storedBytes:
          type: integer
          format: int64
          description: The size in the cluster state.
    ReasonView:
      description: The reason why an object is waiting or an operation has failed. The codes are listed
        in docs/reference/reasons.md. Clients must accept codes that they do not know.
      type: object
      required: [code, message, arguments, causes, remedies]
      properties:
        code:
          type: string
          description: The CamelCase code, for example `VolumeNodeDown`.
        message:
          type: string
          description: The human-readable message, including the causes; its wording can change.
        arguments:
          type: object
          additionalProperties:
            type: string
          description: The values of the code's parameters; empty values are omitted.
        causes:
          type: array
          items:
            $ref: '#/components/schemas/ReasonView'
          description: The reasons that led to this one, most important first.
        remedies:
          type: array
          items:
            $ref: '#/components/schemas/ReasonViewRemedy'
          description: The remedies of this reason and its causes; safe remedies come first.
    ReasonViewRemedy:
      description: A command that a user can run to resolve a reason.
      type: object
      required: [command, description, losesData]
      properties:
        command:
          type: string
          description: The command line; an uppercase word such as `NODE` represents a value that the user
            chooses.
        description:
          type: string
          description: The effect of the command.
        losesData:
          type: boolean
          description: Whether the command can lose or abandon data.
    RebalanceView:
      description: The latest rebalance of a service, and the moves that have not started yet.
      type: object
      required: [id, service, state, moved, message, moves, skipped]
      properties:
        id:
          type: string
          description: The service ID.
        service:
          type: string
          description: The service name.
        state:
          type: string
          enum: [in_progress, completed, failed, none]
          description: 'The state of the latest rebalance. Allowed values: `in_progress`, `completed`, `failed`,
            or `none` if the service has never been rebalanced.'
        moved:
          type: integer
          format: int32
          description: The number of tasks that the latest rebalance has moved.
        message:
          type: string
          description: The outcome of the latest rebalance; empty until it has ended.
        moves:
          type: array
          items:
            $ref: '#/components/schemas/RebalanceViewPlannedMove'
          description: The moves that would spread the tasks more evenly, in order. At most 1,000 are listed.
        skipped:
          type: array
          items:
            type: string
          description: The reasons why the service, or some of its tasks or nodes, are left out. At most
            20 are listed.
    RebalanceViewPlannedMove:
      description: The replacement of a task with an identical task on another node.
      type: object
      required: [task, from, to]
      properties:
        task:
          type: string
          description: The task name, for example `web.3`.
        from:
          type: string
          description: The hostname of the task's current node.
        to:
          type: string
          description: The hostname of the node that receives the task.
    RebalanceViewStartRequest:
      description: A request to rebalance.
      type: object
      properties:
        dryRun:
          type: boolean
          description: Whether to return the moves without starting them.
    RebalanceViewStartResponse:
      description: The response to a request to rebalance.
      type: object
      required: [services]
      properties:
        services:
          type: array
          items:
            $ref: '#/components/schemas/RebalanceView'
          description: The selected services, sorted by name.
    RecentRequestsView:
      description: The requests that a node's proxy has finished in the last five minutes.
      type: object
      required: [measuredSeconds, routes, unanswered]
      properties:
        measuredSeconds:
          type: integer
          format: int64
          description: How long the node has been counting; less than five minutes after a restart of its
            daemon.
        routes:
          type: object
          additionalProperties:
            $ref: '#/components/schemas/RecentRequestsViewCounts'
          description: The routes that have had requests, by name.
        unanswered:
          type: array
          items:
            type: string
          description: The routes with several requests that wait for a task's first response.
    RecentRequestsViewCounts:
      description: The requests for one route.
      type: object
      required: [requests, errors, latencyMillis, isolatedErrors, errorLatencyMillis]
      properties:
        requests:
          type: array
          items:
            type: integer
            format: int64
          description: The number of responses in the last 1, 2, 3, 5, 10, 15, 20, 30, 45, 60, 90, 120,
            180, 300 seconds.
        errors:
          type: array
          items:
            type: integer
            format: int64
          description: The number of those with status 5xx, from a task or from the proxy.
        latencyMillis:
          type: integer
          format: int64
          description: The average response time in the last five minutes.
        isolatedErrors:
          type: integer
          format: int64
          description: The errors in the longest window that a single client got while others succeeded.
            The lists omit them.
        errorLatencyMillis:
          type: integer
          format: int64
          description: The average response time in the seconds of the last half minute that had only errors.
            It is long if the requests time out.
    RegistryView:
      description: A registry login stored in the cluster. The password is never included.
      type: object
      required: [registry, service, repository, storedAt]
      properties:
        registry:
          type: string
          description: The registry address, for example `registry.example.com:5000`.
        service:
          type: string
          description: The service that the login is scoped to, or empty if it applies to all services.
        repository:
          type: string
          description: The repository of that service's image, or empty if the login applies to all services.
        storedAt:
          type: string
          format: date-time
          description: The commit time at which the login was stored.
    RegistryViewLogin:
      description: Registry credentials that a client submits to the cluster.
      type: object
      required: [registry, credentials]
      properties:
        registry:
          type: string
          description: 'The registry in the format that Docker clients use: a host with its port, or a URL.'
        credentials:
          type: string
          description: 'The credentials in the format of the `X-Registry-Auth` header: base64url-encoded
            JSON with either `username` and `password`, or `identitytoken`.'
    RequestCountsView:
      description: The number of requests that a node's proxy has served since the node's daemon started.
      type: object
      required: [at, services]
      properties:
        at:
          type: string
          format: date-time
          description: The time of the response, according to the node's clock.
        services:
          type: object
          additionalProperties:
            type: integer
            format: int64
          description: The number of requests over all routes, by service name.
    RestoreView:
      description: The result of restoring a cluster from a backup.
      type: object
      required: [nodeId, address, awaitedNodes, autolock, suspendedBackups]
      properties:
        nodeId:
          type: string
          description: The ID of the new manager.
        address:
          type: string
          description: The address at which other nodes reach the new manager, as `host:port`.
        awaitedNodes:
          type: array
          items:
            type: string
          description: The hostnames of the workers whose tasks are not replaced until the reconnect timeout
            expires.
        autolock:
          type: boolean
          description: Whether the manager needs the unlock key after a restart.
        suspendedBackups:
          type: array
          items:
            type: string
          description: The names of the backups whose schedules wait for a run on request.
    RouteTrafficView:
      description: The leader's latest measurement of the routes.
      type: object
      required: [routes]
      properties:
        routes:
          type: object
          additionalProperties:
            $ref: '#/components/schemas/RouteViewTraffic'
          description: The traffic by route name; empty if no proxy has reported.
    RouteView:
      description: A route and its status, as returned by the native API.
      type: object
      required: [name, url, service, stack, port, redirect, tls, issuer, state, reason, message]
      properties:
        name:
          type: string
          description: The host and path, such as `shop.example.com/api`.
        url:
          type: string
          description: The URL at which clients reach the route.
        service:
          type: string
          description: The name of the route's service.
        stack:
          type: string
          description: The name of the service's stack, or empty.
        port:
          type: integer
          format: int32
          description: The port of the service's tasks, or 0 for a redirect.
        redirect:
          type: string
          description: The target of a redirect, or empty.
        tls:
          type: string
          enum: [acme, internal, custom, none]
          description: 'The origin of the certificate. Allowed values: `acme`, `internal`, `custom` or `none`.'
        issuer:
          type: string
          description: The name of the certificate's issuer, or empty if there is no certificate.
        expiresAt:
          type: [string, 'null']
          format: date-time
          description: The time at which the certificate expires, or null if there is none.
        state:
          type: string
          enum: [ready, pending, degraded, suspended, failed]
          description: 'The route''s state. Allowed values: `ready`, `pending` while the route is being
            set up, `degraded` if it serves requests but needs attention, `suspended`, or `failed`.'
        reason:
          type: string
          description: The cause of a state other than `ready` in CamelCase, or empty.
        message:
          type: string
          description: What is wrong and how to fix it, or empty.
        traffic:
          oneOf:
            - $ref: '#/components/schemas/RouteViewTraffic'
            - type: 'null'
          description: The recent requests, or null if they are unknown.
    RouteViewTraffic:
      description: The requests of the last five minutes, summed over the proxies that have reported.
      type: object
      required: [requests, errors, latencyMillis]
      properties:
        requests:
          type: integer
          format: int64
          description: The number of responses.
        errors:
          type: integer
          format: int64
          description: The requests that got status 5xx.
        latencyMillis:
          type: integer
          format: int64
          description: The average response time in the last five minutes.
    RunRequest:
      description: A request to run a one-off task of a service. An empty command keeps that of the service.
      type: object
      properties:
        entrypoint:
          type: array
          items:
            type: string
          description: Replaces the entrypoint and discards the service's command; empty to keep both.
        process:
          $ref: '#/components/schemas/ExecRequest'
          description: The settings of the main process; an empty command keeps that of the service.
    ServiceView:
      description: The API representation of a service.
      type: object
      required: [id, name, stack, mode, running, desired, completed, total, maxPerNode, reservedNanoCpus,
        reservedMemoryBytes, image, ports, labels, revision, monitorMillis, waitingOn, health, removing,
        version, createdAt, updatedAt]
      properties:
        id:
          type: string
          description: The service ID.
        name:
          type: string
          description: The service name.
        stack:
          type: string
          description: The stack that the service belongs to, or empty if none.
        mode:
          type: string
          description: '`replicated`, `global`, `replicated-job`, `global-job`, or `triggered-job`.'
        running:
          type: integer
          format: int64
          description: The number of running tasks on nodes that are not down.
        desired:
          type: integer
          format: int64
          description: The desired number of running tasks. For a replicated job, this is the number of
            concurrent tasks. For a global service or job, it is the number of nodes that have or should
            get a task, excluding nodes where the job has completed.
        completed:
          type: integer
          format: int64
          description: The number of completed tasks (jobs only).
        total:
          type: integer
          format: int64
          description: The required number of completions (replicated jobs only).
        maxPerNode:
          type: integer
          format: int32
          description: The maximum number of tasks per node, or 0 for no limit.
        reservedNanoCpus:
          type: integer
          format: int64
          description: The CPU reservation per task, in billionths of a CPU.
        reservedMemoryBytes:
          type: integer
          format: int64
          description: The memory reservation per task, in bytes.
        image:
          type: string
          description: The image reference as specified, with the digest that was resolved for its tag.
        ports:
          type: array
          items:
            $ref: '#/components/schemas/PortView'
          description: The published ports.
        labels:
          type: object
          additionalProperties:
            type: string
          description: The service's labels.
        revision:
          type: integer
          format: int64
          description: The spec revision number, starting at 1.
        monitorMillis:
          type: integer
          format: int64
          description: How long a new task is monitored before it is considered stable, in milliseconds.
        waitingOn:
          type: string
          description: The reason why the service is not progressing, or empty if there is none.
        waitReason:
          oneOf:
            - $ref: '#/components/schemas/ReasonView'
            - type: 'null'
          description: The code, arguments and remedies of `waitingOn`, or null if that is empty.
        update:
          oneOf:
            - $ref: '#/components/schemas/ServiceViewUpdate'
            - type: 'null'
          description: The status of the latest update, or null if that update did not require new tasks.
        outcome:
          oneOf:
            - $ref: '#/components/schemas/ServiceViewOutcome'
            - type: 'null'
          description: The outcome of the change identified by the `change` query parameter, or null if
            the parameter is absent.
        health:
          $ref: '#/components/schemas/HealthView'
          description: The health condition.
        taskHealth:
          oneOf:
            - $ref: '#/components/schemas/HealthView'
            - type: 'null'
          description: The condition without regard to requests, or null if it equals `health`.
        removing:
          type: boolean
          description: Whether the service is being removed.
        version:
          type: integer
          format: int64
          description: The cluster revision at which the spec was last written.
        createdAt:
          type: string
          format: date-time
          description: The commit time of the service's creation.
        updatedAt:
          type: string
          format: date-time
          description: The commit time of the last spec update.
    ServiceViewBudget:
      description: The state of a disruption budget.
      type: object
      required: [group, explicit, maxUnavailable, members, available, unavailable, ignored]
      properties:
        group:
          type: string
          description: The name of the group; empty if the budget covers only this service.
        explicit:
          type: boolean
          description: Whether the file sets the budget. Otherwise, it is the default for replicas with
            their own volumes.
        maxUnavailable:
          type: integer
          format: int32
          description: How many members may be unavailable after a voluntary stop.
        members:
          type: integer
          format: int32
          description: The number of members.
        available:
          type: integer
          format: int32
          description: The number of members that are known to be available.
        unavailable:
          type: array
          items:
            type: string
          description: At most 20 of the other members, each with its cause.
        ignored:
          type: boolean
          description: Whether the service's current update ignores the budget.
    ServiceViewCreateRequest:
      description: A request to create a service, equivalent to `service create`.
      type: object
      required: [image]
      properties:
        image:
          type: string
          description: The container image.
        args:
          type: array
          items:
            type: string
          description: The arguments that override the image's command, or empty to keep it.
        flags:
          type: object
          additionalProperties:
            type: array
            items:
              type: string
          description: The docker CLI's `service create` flags, keyed by name without leading dashes, each
            with its values in order; a boolean flag has the value `true`.
        logins:
          type: array
          items:
            $ref: '#/components/schemas/RegistryViewLogin'
          description: Registry credentials; the service stores the credentials for its image's registry.
    ServiceViewDetail:
      description: A service together with its spec.
      type: object
      required: [service, swarm, addresses, routes, stackDependencies, startsFirst]
      properties:
        service:
          $ref: '#/components/schemas/ServiceView'
          description: The service summary.
        swarm:
          type: object
          description: The full service in Docker Swarm's JSON format, as printed by `docker service inspect`.
            `Spec` is the desired spec and `PreviousSpec` is the rollback target. Settings that Swarm does
            not have are in `DependsOn`, `TaskTemplate.Isolation`, and `TaskTemplate.ContainerSpec.Engine`.
            `WaitingOn` contains the reason why the service is not progressing.
        addresses:
          type: array
          items:
            $ref: '#/components/schemas/ServiceViewVirtualAddress'
          description: The service's virtual IP addresses, one per network; empty until they are allocated.
        routes:
          type: array
          items:
            $ref: '#/components/schemas/RouteView'
          description: The service's HTTP routes and their status.
        budget:
          oneOf:
            - $ref: '#/components/schemas/ServiceViewBudget'
            - type: 'null'
          description: The service's disruption budget, or null if it has none.
        imageUpdates:
          type: [string, 'null']
          description: Describes how the service follows its tag, or is null if it does not.
        stackDependencies:
          type: array
          items:
            type: string
          description: The items of its stack's `x-skep.depends_on`.
        startsFirst:
          type: boolean
          description: Whether a task's replacement starts before it stops. That needs the update order
            `start-first`, and no data of which a task must be the only writer.
        releases:
          type: [string, 'null']
          description: Describes what protects the service's releases, or is null if the service follows
            Swarm's rules.
    ServiceViewOutcome:
      description: The outcome of a change to a service's spec. It remains available after later changes.
      type: object
      required: [state, message, replacesTasks]
      properties:
        state:
          type: string
          enum: [current, completed, paused, failed, superseded]
          description: 'The state of the change. Allowed values: `current` if the change is still in effect,
            in which case the service''s tasks show its progress; `completed` if it finished before a later
            change; `paused` if its tasks failed and the update is paused; `failed` if its tasks failed
            and the update was rolled back or abandoned; `superseded` if a later change replaced it before
            it finished.'
        message:
          type: string
          description: The reason for the failure or a description of the superseding change; otherwise
            empty.
        replacesTasks:
          type: boolean
          description: Whether the change requires replacing tasks; if false, existing tasks count as up
            to date regardless of their revision.
        reason:
          oneOf:
            - $ref: '#/components/schemas/ReasonView'
            - type: 'null'
          description: The reason for the failure if the state is paused or failed; otherwise null.
    ServiceViewScaleRequest:
      description: A request to change the number of replicas.
      type: object
      required: [replicas]
      properties:
        replicas:
          type: integer
          format: int64
          description: The new number of replicas.
    ServiceViewScaleResponse:
      description: The response to a scale request.
      type: object
      required: [id, name, replicas, revision, warnings]
      properties:
        id:
          type: string
        name:
          type: string
        replicas:
          type: integer
          format: int64
        revision:
          type: integer
          format: int64
          description: The revision of the commit, or the current revision if the service already had that
            number of replicas.
        warnings:
          type: array
          items:
            $ref: '#/components/schemas/ManifestProblem'
          description: The policy violations and the consequences of the change.
    ServiceViewUpdate:
      description: The status of a rolling update.
      type: object
      required: [state, startedAt, message]
      properties:
        state:
          type: string
          description: '`"updating"`, `"paused"`, `"completed"`, `"rollback_started"`, `"rollback_paused"`,
            or `"rollback_completed"`.'
        startedAt:
          type: string
          format: date-time
          description: The time at which the update started.
        completedAt:
          type: [string, 'null']
          format: date-time
          description: The time at which the update completed, or null if it has not completed.
        message:
          type: string
          description: A status message, for example `update completed`.
        reason:
          oneOf:
            - $ref: '#/components/schemas/ReasonView'
            - type: 'null'
          description: The code, arguments and causes of the message.
    ServiceViewUpdateRequest:
      description: A request to update a service, equivalent to `service update`. Settings that no flag
        refers to are left unchanged.
      type: object
      properties:
        flags:
          type: object
          additionalProperties:
            type: array
            items:
              type: string
          description: The docker CLI's `service update` flags, in the same format as in `ServiceViewCreateRequest`.
        logins:
          type: array
          items:
            $ref: '#/components/schemas/RegistryViewLogin'
          description: Registry credentials, as in `ServiceViewCreateRequest`; if there are none, the service
            keeps its stored credentials.
    ServiceViewVirtualAddress:
      description: A virtual IP address that load-balances across a service's tasks.
      type: object
      required: [networkId, network, address]
      properties:
        networkId:
          type: string
          description: The ID of the network that the address belongs to.
        network:
          type: string
          description: The name of that network.
        address:
          type: string
          description: The address with its subnet's prefix length, for example `10.0.1.2/24`.
    SessionView:
      description: The origin of a session.
      type: object
      required: [token, issuer, subject, user, rule, claims, renewable, expiresAt]
      properties:
        token:
          type: string
          description: The name under which the session is listed and revoked.
        issuer:
          type: string
          description: The provider's URL, which identifies the user together with the subject.
        subject:
          type: string
          description: The `sub` claim.
        user:
          type: string
          description: The user's name at the last renewal, which can differ from that at the sign-in.
        rule:
          type: string
          description: The name of the rule that has matched.
        claims:
          type: object
          additionalProperties:
            type: string
          description: The value with which each condition of the rule was met.
        renewable:
          type: boolean
          description: Whether the managers renew the session through the provider.
        expiresAt:
          type: string
          format: date-time
          description: When the session ends unless it is renewed.
    SignInAuthorization:
      description: A sign-in that waits for the user.
      type: object
      required: [url, verifier, state, userCode, deviceCode, intervalSeconds]
      properties:
        url:
          type: string
          description: The provider's page for the user.
        verifier:
          type: string
          description: The secret that the client keeps until it requests the session (RFC 7636).
        state:
          type: string
          description: The parameter by which the client recognizes its callback; empty for a device.
        userCode:
          type: string
          description: The code that the user enters or confirms; empty unless for a device.
        deviceCode:
          type: string
          description: The secret with which a device polls; empty unless for a device.
        intervalSeconds:
          type: integer
          format: int64
          description: The time between two polls.
    SignInParameters:
      description: The body of a request. A value that a request does not need is empty.
      type: object
      properties:
        provider:
          type: string
          description: The name of the provider; for an ID token, its issuer selects one by default.
        redirectUri:
          type: string
          description: The CLI's callback, `http://127.0.0.1:PORT/callback/PROVIDER`.
        verifier:
          type: string
          description: The value from the `SignInAuthorization`.
        callback:
          type: object
          additionalProperties:
            type: string
          description: The query parameters with which the provider has redirected the browser.
        deviceCode:
          type: string
          description: The value from the `SignInAuthorization`.
        idToken:
          type: string
          description: The ID token of a pipeline.
        certificate:
          type: boolean
          description: Whether to also create a client certificate.
    SignInProviders:
      description: The names of the providers with which people can sign in.
      type: object
      required: [names]
      properties:
        names:
          type: array
          items:
            type: string
    SignInResult:
      description: A new session. Both parts are null while the user has not confirmed a device.
      type: object
      required: [slowDown]
      properties:
        credentials:
          oneOf:
            - $ref: '#/components/schemas/TokenViewCredentials'
            - type: 'null'
        identity:
          oneOf:
            - $ref: '#/components/schemas/IdentityView'
            - type: 'null'
        slowDown:
          type: boolean
          description: Whether the device must add five seconds to its interval (RFC 8628).
    StackView:
      description: A stack, which is a group of services and their resources that are deployed together.
      type: object
      required: [id, name, services, health, revision, appliedAt, createdAt]
      properties:
        id:
          type: string
          description: The stack ID.
        name:
          type: string
          description: The stack name.
        services:
          type: integer
          format: int32
          description: The number of services in the stack.
        health:
          $ref: '#/components/schemas/HealthView'
          description: The health condition, which is that of the least healthy service.
        revision:
          type: integer
          format: int64
          description: The stack's revision number, which starts at 1 and increases with each apply.
        appliedAt:
          type: string
          format: date-time
          description: The commit time of the last apply.
        createdAt:
          type: string
          format: date-time
          description: The commit time of the first apply.
        expiresAt:
          type: [string, 'null']
          format: date-time
          description: The time at which the stack is removed together with the volumes that it created,
            or null if it is permanent.
    StackViewDetail:
      description: A stack together with its manifest.
      type: object
      required: [stack, manifest, drift, usage]
      properties:
        stack:
          $ref: '#/components/schemas/StackView'
          description: The stack summary.
        manifest:
          type: string
          description: The most recently applied manifest, as YAML.
        spec:
          type: [object, 'null']
          description: The same manifest as an object, or null if the client may not read it.
        drift:
          type: array
          items:
            $ref: '#/components/schemas/StackViewDrift'
          description: The services that differ from the manifest, sorted by name; empty if the client may
            not read the manifest.
        usage:
          type: array
          items:
            $ref: '#/components/schemas/QuotaView'
          description: The use of the stack, followed by up to 20 quotas that it counts toward.
    StackViewDrift:
      description: A service that was changed or removed after its stack was last applied.
      type: object
      required: [service, fields]
      properties:
        service:
          type: string
          description: The service name.
        fields:
          type: array
          items:
            type: string
          description: The paths of the changed fields, or empty if the service was removed.
    StackViewRemoved:
      description: A removed stack that a rollback can restore.
      type: object
      required: [name, services, secrets, removedBy, removedAt, expiresAt]
      properties:
        name:
          type: string
          description: The stack name.
        services:
          type: integer
          format: int32
          description: The number of retained services.
        secrets:
          type: integer
          format: int32
          description: The number of retained secrets.
        removedBy:
          type: string
          description: The caller that removed the stack.
        removedAt:
          type: string
          format: date-time
          description: The commit time of the removal.
        expiresAt:
          type: string
          format: date-time
          description: The time until which the stack can be restored.
    StackViewRevision:
      description: A revision of a stack, which can be used as a rollback target.
      type: object
      required: [number, current, running, runningServices, outcome, message, appliedAt, appliedBy, files,
        services, changes]
      properties:
        number:
          type: integer
          format: int64
          description: The revision number, starting at 1.
        current:
          type: boolean
          description: Whether this is the latest revision.
        running:
          type: boolean
          description: Whether all services of the stack run this revision. After an automatic rollback,
            or while an update is paused, this can be an earlier revision, or none.
        runningServices:
          type: integer
          format: int32
          description: The number of services that run this revision.
        outcome:
          type: string
          enum: [Progressing, Converged, Failed, RolledBack, Superseded]
          description: 'The outcome, which no longer changes once the stack has a later revision. Allowed
            values: `Progressing`, `Converged`, `Failed`, `RolledBack` or `Superseded`.'
        message:
          type: string
          description: The reason why the revision failed or was superseded, or the services that were already
            degraded if it converged.
        appliedAt:
          type: string
          format: date-time
          description: The time at which the revision was applied.
        appliedBy:
          type: string
          description: The caller that applied the revision, or empty if unknown.
        files:
          type: array
          items:
            type: string
          description: The names of the applied files, or empty if unknown.
        services:
          type: integer
          format: int32
          description: The number of services in the revision.
        changes:
          type: string
          description: A summary of the changes in the revision.
    StackViewRollbackRequest:
      description: A request to roll a stack back to an earlier revision.
      type: object
      properties:
        to:
          type: integer
          format: int64
          description: The target revision number, or 0 for the latest earlier revision that converged.
        dryRun:
          type: boolean
          description: Whether to report the changes without applying them.
    StandbyView:
      description: The standby copy of a volume. The volume is protected only if `capturedAt` is set.
      type: object
      required: [node, target, bytes, skippedRounds, stale, health]
      properties:
        node:
          type: string
          description: The hostname of the node that has the latest complete round, or else `target`.
        target:
          type: string
          description: The hostname of the node that receives the next round, or empty if none is chosen.
        capturedAt:
          type: [string, 'null']
          format: date-time
          description: The copy has every write that was acknowledged before this time; null if no round
            is complete.
        pauseMillis:
          type: [integer, 'null']
          format: int64
          description: How long the writers were frozen for that round, or null if there is none.
        bytes:
          type: integer
          format: int64
          description: The disk usage of the volume's files in that round, or 0.
        skippedRounds:
          type: integer
          format: int64
          description: The number of rounds that have been skipped or have failed.
        problem:
          oneOf:
            - $ref: '#/components/schemas/ReasonView'
            - type: 'null'
          description: Why the latest attempt did not complete a round, or null.
        stale:
          type: boolean
          description: Whether the copy is too old, is on a lost node, or cannot be created.
        health:
          $ref: '#/components/schemas/HealthView'
          description: The condition, which is healthy only with a current copy.
    StatusView:
      description: A summary of the cluster's health.
      type: object
      required: [state, quorum, nodes, stacks, services, problems, omittedProblems, warnings, uncheckedNodes,
        floatingAddresses]
      properties:
        state:
          type: string
          description: The worst state of any problem, or `Healthy` if there are no problems.
        quorum:
          $ref: '#/components/schemas/StatusViewQuorum'
          description: The availability of the managers.
        nodes:
          $ref: '#/components/schemas/StatusViewCounts'
          description: The number of nodes in each state.
        stacks:
          $ref: '#/components/schemas/StatusViewCounts'
          description: The number of stacks in each state.
        services:
          $ref: '#/components/schemas/StatusViewCounts'
          description: The number of services in each state.
        problems:
          type: array
          items:
            $ref: '#/components/schemas/StatusViewProblem'
          description: Everything that is not healthy, worst first and at most 200.
        omittedProblems:
          type: integer
          format: int32
          description: The number of problems beyond that limit.
        warnings:
          type: array
          items:
            $ref: '#/components/schemas/StatusViewWarning'
          description: The risks that do not affect the state, at most 200.
        disk:
          oneOf:
            - $ref: '#/components/schemas/NodeStatusViewDisk'
            - type: 'null'
          description: The fullest disk, or null if no node reported one.
        certificate:
          oneOf:
            - $ref: '#/components/schemas/NodeStatusViewCertificate'
            - type: 'null'
          description: The certificate that expires first, or null if no node reported one.
        uncheckedNodes:
          type: integer
          format: int32
          description: The number of nodes that did not report their disks and certificates.
        floatingAddresses:
          type: array
          items:
            $ref: '#/components/schemas/StatusViewAddress'
          description: The floating addresses, sorted by name.
    StatusViewAddress:
      description: The location of a floating address.
      type: object
      required: [name, address, holder]
      properties:
        name:
          type: string
          description: The name of the floating address.
        address:
          type: string
          description: The IP address, or empty if the holder only runs a hook.
        holder:
          type: string
          description: The name of the node that holds the address, or empty if there is none or the cluster
            has no quorum.
    StatusViewCounts:
      description: The number of objects in each health state.
      type: object
      required: [healthy, progressing, degraded]
      properties:
        healthy:
          type: integer
          format: int32
          description: The number of healthy objects.
        progressing:
          type: integer
          format: int32
          description: The number of progressing objects.
        degraded:
          type: integer
          format: int32
          description: The number of degraded objects.
    StatusViewProblem:
      description: Something that is not healthy.
      type: object
      required: [kind, id, name, health]
      properties:
        kind:
          type: string
          description: One of `cluster`, `node`, `certificate`, `service`, `volume`, or `route`, or another
            manifest kind that has a health condition, such as `backup`.
        id:
          type: string
          description: The object's ID; for a certificate, the ID of its node; for a route, its name.
        name:
          type: string
          description: The object's name; for a certificate, the hostname of its node.
        health:
          $ref: '#/components/schemas/HealthView'
          description: The condition.
    StatusViewQuorum:
      description: The availability of the managers.
      type: object
      required: [available, managers, reachable, margin, leader]
      properties:
        available:
          type: boolean
          description: Whether the cluster has a quorum; if false, the rest of the status is this manager's
            last known state.
        managers:
          type: integer
          format: int32
          description: The number of managers.
        reachable:
          type: integer
          format: int32
          description: The number of managers that can commit changes, or 0 without a quorum.
        margin:
          type: integer
          format: int32
          description: The number of additional managers that can fail without a loss of quorum.
        leader:
          type: string
          description: The leader's hostname, or empty without a quorum.
    StatusViewWarning:
      description: A risk in a cluster that otherwise works.
      type: object
      required: [reason, message]
      properties:
        reason:
          type: string
          description: The kind of risk as a CamelCase word, for example `EvenManagerCount`.
        message:
          type: string
          description: A human-readable explanation, with the remedy.
    StoredImageView:
      description: A pushed image in the cluster's layer store.
      type: object
      required: [name, bytes, uniqueBytes, pushedAt, nodes, usedBy]
      properties:
        name:
          type: string
          description: The reference to use in a service.
        bytes:
          type: integer
          format: int64
          description: The size of one copy of its layers, as stored, without those that no reachable node
            has.
        uniqueBytes:
          type: integer
          format: int64
          description: The part of that size that no other image shares.
        pushedAt:
          type: string
          format: date-time
          description: The time of the latest push.
        nodes:
          type: array
          items:
            type: string
          description: The names of the reachable nodes that have the whole image.
        usedBy:
          type: array
          items:
            type: string
          description: The names of the services that use the image, or that a rollback can return to it.
    SuspendRouteRequest:
      description: A request to suspend a host, or to replace the exceptions of its suspension.
      type: object
      properties:
        allow:
          type: array
          items:
            type: string
          description: The IP addresses and CIDR ranges of the clients that still reach the tasks.
    SuspensionView:
      description: Whether a host is suspended, and which proxies do not follow that yet.
      type: object
      required: [suspended, allow, pendingNodes, downNodes]
      properties:
        suspended:
          type: boolean
          description: Whether the host is suspended.
        allow:
          type: array
          items:
            type: string
          description: The IP addresses and CIDR ranges of the clients that still reach the tasks.
        pendingNodes:
          type: array
          items:
            type: string
          description: The names of the nodes whose proxy has not confirmed this state. A node that is down
            is pending only while it may still serve a floating address.
        downNodes:
          type: array
          items:
            type: string
          description: The names of the nodes that had a proxy when they went down.
    SwarmInitRequest:
      description: A request to create a cluster. Empty values and zeros select the daemon's defaults.
      type: object
      properties:
        advertiseAddress:
          type: string
          description: 'The address advertised to other nodes: an IP address, interface name, or hostname,
            with an optional port.'
        listenAddress:
          type: string
          description: The listen address for the API and agent sessions.
        dataPathAddress:
          type: string
          description: The address or interface for overlay traffic.
        forceNewCluster:
          type: boolean
          description: Whether to create a single-manager cluster from this manager's existing state.
        availability:
          type: string
          description: 'The initial availability of the node: `active`, `pause`, or `drain`.'
        addressPools:
          type: array
          items:
            type: string
          description: The CIDR blocks from which network subnets are allocated, in order of use.
        subnetSize:
          type: integer
          format: int32
          description: The prefix length of allocated subnets.
        dataPathPort:
          type: integer
          format: int32
          description: The UDP port for container traffic between nodes.
        encryptionPort:
          type: integer
          format: int32
          description: The UDP port for the traffic of encrypted networks.
        encryptNetworks:
          type: boolean
          description: Whether to encrypt all networks, regardless of their options.
        autolock:
          type: boolean
          description: Whether a manager needs the unlock key after a restart.
    SwarmInitRequestResponse:
      description: The response to an init request, containing this node's ID and the worker join token.
      type: object
      required: [nodeId, worker]
      properties:
        nodeId:
          type: string
        worker:
          $ref: '#/components/schemas/JoinToken'
    SwarmJoinRequest:
      description: A request to join a cluster. Empty strings select the daemon's defaults.
      type: object
      required: [remoteAddresses, token]
      properties:
        remoteAddresses:
          type: array
          items:
            type: string
          description: The manager addresses to try in order, as `host` or `host:port`.
        token:
          type: string
          description: The join token, which also determines the node's role.
        advertiseAddress:
          type: string
          description: 'The address advertised to other nodes: an IP address, interface name, or hostname,
            with an optional port.'
        listenAddress:
          type: string
          description: The listen address for the API and agent sessions.
        dataPathAddress:
          type: string
          description: The address or interface for overlay traffic.
        availability:
          type: string
          description: 'The initial availability of the node: `active`, `pause`, or `drain`.'
    SwarmJoinRequestResponse:
      description: 'The response to a join request, containing the node''s role: `worker` or `manager`.'
      type: object
      required: [role]
      properties:
        role:
          type: string
    SwarmLeaveRequest:
      description: A request to leave the cluster.
      type: object
      properties:
        force:
          type: boolean
          description: Whether to leave even if this breaks quorum or removes the last manager.
    SwarmReconnectRequest:
      description: A request to reconnect this node after its own address or that of the managers has changed.
      type: object
      properties:
        address:
          type: string
          description: The manager's address, as `host` or `host:port`, or empty to keep the known managers.
        force:
          type: boolean
          description: Whether to continue if this node is a manager, which deletes its cluster state.
        advertiseAddress:
          type: string
          description: This node's new advertised address, or empty to keep it.
        dataPathAddress:
          type: string
          description: This node's new address for container traffic, or empty.
    SwarmUpdateRequest:
      description: A request to change the cluster's settings. A null or omitted field leaves the setting
        unchanged.
      type: object
      properties:
        encryptNetworks:
          type: [boolean, 'null']
          description: Whether to encrypt all networks, regardless of their options.
        autoRebalance:
          type: [boolean, 'null']
          description: Whether to rebalance services after a node has joined or returned.
        dashboard:
          oneOf:
            - $ref: '#/components/schemas/SwarmUpdateRequestDashboard'
            - type: 'null'
          description: The change to the dashboard's settings.
    SwarmUpdateRequestDashboard:
      description: A change to the dashboard's settings. An omitted field keeps its value, except for `enabled`.
      type: object
      properties:
        enabled:
          type: boolean
          description: Whether the managers serve the dashboard; false discards all other settings.
        port:
          type: [integer, 'null']
          format: int32
          description: The TCP port, which is initially 2443.
        hosts:
          type: [array, 'null']
          items:
            type: string
          description: The DNS names and IPv4 addresses that browsers use, besides the managers' advertised
            addresses.
        tlsCertificate:
          type: [string, 'null']
          description: The secret with your PEM certificate chain, or empty to use the cluster's CA.
        tlsKey:
          type: [string, 'null']
          description: The secret with the private key, or empty for the same secret. A new `tlsCertificate`
            resets it.
    TaskFailureView:
      description: The cause of a task's failure. The health check output and the log lines are read from
        the task's node on request. Each field has at most 20 lines of 1,000 characters, and contains no
        terminal control sequences.
      type: object
      required: [error, healthOutput, logLines, note]
      properties:
        error:
          type: string
          description: The task's error message, or empty if it has none.
        healthOutput:
          type: string
          description: The output of the last health check if that check failed; otherwise empty.
        logLines:
          type: array
          items:
            type: string
          description: The container's last log lines, oldest first and without line terminators.
        note:
          type: string
          description: The reason why details are missing, or empty if none are.
    TaskLogLine:
      description: One line of a task's container logs.
      type: object
      required: [time, task, name, node, stream, details, text, partial]
      properties:
        time:
          type: string
          description: The timestamp from the node's clock, in UTC with nanosecond precision.
        task:
          type: string
          description: The task ID.
        name:
          type: string
          description: '`service.slot`, or just the service name for a task of a global service.'
        node:
          type: string
          description: The node's hostname.
        stream:
          type: string
          description: '`stdout` or `stderr`.'
        details:
          type: string
          description: Extra attributes added by the log driver, as `key=value,key=value`.
        text:
          type: string
          description: The line without its terminator.
        partial:
          type: boolean
          description: Whether this is a fragment of a long line that continues in the task's next entry.
    TaskLogLineMissingLogsNotice:
      description: A notice that some of the requested logs are unavailable or incomplete.
      type: object
      required: [message, unread, archiveError, readError]
      properties:
        message:
          type: string
          description: A description of which logs are missing and why.
        unread:
          type: boolean
          description: Whether lines may exist that were not read; false if a task has no log yet, or if
            a size limit has discarded the lines.
        archiveError:
          type: boolean
          description: Whether a node failed to read an archived log, such as a damaged file.
        readError:
          type: boolean
          description: Whether a log that is known to exist was not read completely.
    TaskUsageView:
      description: A task's resource usage over the last hour.
      type: object
      required: [task, intervalSeconds, samples]
      properties:
        task:
          type: string
          description: The task ID.
        intervalSeconds:
          type: integer
          format: int32
          description: The interval between samples, in seconds.
        samples:
          type: array
          items:
            $ref: '#/components/schemas/TaskUsageViewSample'
          description: The samples, oldest first; empty if the task's node has none.
    TaskUsageViewSample:
      description: A task's resource usage since the previous sample.
      type: object
      required: [at, cpu, memoryBytes, receivedPerSecond, sentPerSecond]
      properties:
        at:
          type: string
          format: date-time
          description: The measurement time, according to the node's clock.
        cpu:
          type: number
          format: double
          description: The CPU usage, in cores.
        memoryBytes:
          type: integer
          format: int64
          description: The memory usage at the measurement time, excluding reclaimable memory.
        receivedPerSecond:
          type: integer
          format: int64
          description: The network receive rate, in bytes per second.
        sentPerSecond:
          type: integer
          format: int64
          description: The network transmit rate, in bytes per second.
    TaskView:
      description: A task, which is one instance of a service that runs in a container.
      type: object
      required: [id, name, serviceId, service, stack, slot, nodeId, node, image, desired, state, since,
        message, error, waitingOn, ports, containerId, exitCode, upToDate, createdAt, misconfigured, canary]
      properties:
        id:
          type: string
          description: The task ID.
        name:
          type: string
          description: '`service.slot`, or `service.node` for a task of a global service.'
        serviceId:
          type: string
          description: The ID of the task's service.
        service:
          type: string
          description: The name of the task's service.
        stack:
          type: string
          description: The stack that the service belongs to, or empty if none.
        slot:
          type: integer
          format: int32
          description: The slot number, starting at 1; 0 for a task of a global service.
        nodeId:
          type: string
          description: The ID of the assigned node, or empty until the task is scheduled.
        node:
          type: string
          description: The hostname of the assigned node, or empty until the task is scheduled.
        image:
          type: string
          description: The image reference as specified, with the digest that was resolved for its tag.
        desired:
          type: string
          description: The desired state.
        state:
          type: string
          description: The most recently reported state.
        since:
          type: string
          format: date-time
          description: The commit time of that status report.
        message:
          type: string
          description: The status message, for example `started`.
        error:
          type: string
          description: The error message, or empty if the task did not fail.
        waitingOn:
          type: string
          description: The reason why the task is not progressing, or empty if there is none.
        waitReason:
          oneOf:
            - $ref: '#/components/schemas/ReasonView'
            - type: 'null'
          description: The code, arguments and remedies of `waitingOn`, or null if that is empty.
        ports:
          type: array
          items:
            $ref: '#/components/schemas/PortView'
          description: The host ports that forward to the task.
        containerId:
          type: string
          description: The engine's container ID, or empty if there is no container.
        exitCode:
          type: integer
          format: int32
          description: The exit code of the container's last run.
        upToDate:
          type: boolean
          description: Whether the task matches the service's current spec.
        createdAt:
          type: string
          format: date-time
          description: The commit time of the task's creation.
        misconfigured:
          type: boolean
          description: Whether the engine rejected the service's configuration, so that a replacement task
            would fail in the same way; false for transient errors.
        canary:
          type: boolean
          description: Whether the task is a canary, which runs in addition to the replicas.
    TokenView:
      description: The API representation of an access token. It includes neither the credentials nor their
        hashes.
      type: object
      required: [id, name, role, stacks, grants, domains, certificate, createdBy, createdAt, owner]
      properties:
        id:
          type: string
          description: The token's ID, which is not secret.
        name:
          type: string
          description: The token's name.
        role:
          type: string
          enum: [viewer, deployer, admin]
          description: 'The token''s role. Allowed values: `viewer`, `deployer` or `admin`.'
        stacks:
          type: array
          items:
            type: string
          description: The names of the stacks that a deployer manages, in which `*` matches any characters.
        grants:
          type: array
          items:
            type: string
          description: The exceptions to a deployer's limits, such as `bind-mounts`.
        domains:
          type: array
          items:
            type: string
          description: The hosts to which a deployer's routes are limited, such as `*.example.com`. Empty
            for no limit.
        quota:
          oneOf:
            - $ref: '#/components/schemas/QuotaView'
            - type: 'null'
          description: A deployer's quota and its use, or null for another role.
        certificate:
          type: boolean
          description: Whether the token has a client certificate.
        createdBy:
          type: string
          description: The name of the principal that created the token.
        createdAt:
          type: string
          format: date-time
          description: The commit time of the token's creation.
        expiresAt:
          type: [string, 'null']
          format: date-time
          description: The time from which the token is rejected, or null if it does not expire.
        session:
          oneOf:
            - $ref: '#/components/schemas/SessionView'
            - type: 'null'
          description: The origin of a session, or null if an administrator has created the token.
        owner:
          type: string
          description: The issuer and subject of the user whose session this is or who created the token
            in a session, or else empty.
    TokenViewCreateRequest:
      description: A request to create an access token.
      type: object
      required: [name, role]
      properties:
        name:
          type: string
          description: The token's name.
        role:
          type: string
          enum: [viewer, deployer, admin]
          description: 'The token''s role. Allowed values: `viewer`, `deployer` or `admin`.'
        stacks:
          type: array
          items:
            type: string
          description: The names of the stacks that a deployer manages, in which `*` matches any characters.
        grants:
          type: array
          items:
            type: string
          description: The exceptions to a deployer's limits, such as `bind-mounts`.
        domains:
          type: array
          items:
            type: string
          description: The hosts to which a deployer's routes are limited, such as `*.example.com`. Empty
            for no limit.
        quota:
          oneOf:
            - $ref: '#/components/schemas/QuotaViewAmounts'
            - type: 'null'
          description: A deployer's quota, or null for the defaults. A limit that is 0 or absent has its
            default.
        ttlSeconds:
          type: integer
          format: int64
          description: The token's lifetime, or 0 if it does not expire.
        certificate:
          type: boolean
          description: Whether to also create a client certificate.
    TokenViewCredentials:
      description: The credentials of a new token. They cannot be retrieved again.
      type: object
      required: [token, managers, ca, certificate, key]
      properties:
        token:
          type: string
          description: The bearer token.
        managers:
          type: array
          items:
            type: string
          description: The managers' advertised addresses as `HOST:PORT`, starting with the manager that
            sent this response.
        ca:
          type: string
          description: The cluster's root certificate in PEM format.
        certificate:
          type: string
          description: The client certificate in PEM format, or empty if none was requested.
        key:
          type: string
          description: The private key of the client certificate in PEM format, or empty if none was requested.
    TokenViewRevocation:
      description: The result of a revocation.
      type: object
      required: [descendants]
      properties:
        descendants:
          type: array
          items:
            type: string
          description: The names of the valid tokens that the revoked token created, directly or through
            other tokens.
    UnlockKeyView:
      description: The cluster's unlock key.
      type: object
      required: [key, unreachableManagers]
      properties:
        key:
          type: string
          description: The key, or an empty string if autolock is off.
        unreachableManagers:
          type: array
          items:
            type: string
          description: The hostnames of the managers that the leader cannot reach; they keep their previous
            key, or no key, until they reconnect.
    UnlockKeyViewRequest:
      description: A request that contains an unlock key.
      type: object
      required: [key]
      properties:
        key:
          type: string
          description: '`SWMKEY-1-`, followed by 32 random bytes in base64 without padding.'
    UpdateCountsView:
      description: The responses that a node's proxy has counted for the updates that are in progress.
      type: object
      required: [updates]
      properties:
        updates:
          type: array
          items:
            $ref: '#/components/schemas/UpdateCountsViewUpdate'
          description: One entry for each service whose update compares error rates.
    UpdateCountsViewResponses:
      description: A number of requests, and how many of them failed.
      type: object
      required: [requests, errors, brokenRequests]
      properties:
        requests:
          type: integer
          format: int64
          description: The number of requests.
        errors:
          type: integer
          format: int64
          description: The requests that got status 5xx, or no valid response.
        brokenRequests:
          type: object
          additionalProperties:
            type: integer
            format: int64
          description: The errors of requests that no task has recently answered successfully, by a hash
            of their client, method and URL. Errors of a client without any success are also counted under
            `client` and a hash of the client. A node of an earlier release reports none.
    UpdateCountsViewUpdate:
      description: The responses of one service.
      type: object
      required: [service, rollout, updated, concurrent, earlier, refused, pending]
      properties:
        service:
          type: string
          description: The service ID.
        rollout:
          type: integer
          format: int64
          description: Identifies the service's rollout.
        updated:
          $ref: '#/components/schemas/UpdateCountsViewResponses'
          description: The responses of the new tasks.
        concurrent:
          $ref: '#/components/schemas/UpdateCountsViewResponses'
          description: The responses of the old tasks since the first new task began to serve.
        earlier:
          $ref: '#/components/schemas/UpdateCountsViewResponses'
          description: The most recent responses before that.
        refused:
          type: integer
          format: int64
          description: The failed attempts to reach a new task, after which the proxy tried again.
        pending:
          type: integer
          format: int64
          description: The requests in progress to which a new task has not responded yet.
    UsageView:
      description: The current resource usage of nodes and tasks.
      type: object
      required: [nodes, missing]
      properties:
        nodes:
          type: array
          items:
            $ref: '#/components/schemas/UsageViewNode'
          description: The usage of the nodes that responded.
        missing:
          type: array
          items:
            $ref: '#/components/schemas/UsageViewUnresponsiveNode'
          description: The nodes that did not respond.
    UsageViewNode:
      description: A node's resource usage during its latest measurement interval.
      type: object
      required: [node, name, at, cores, cpu, memoryBytes, memoryTotalBytes, disks, tasks]
      properties:
        node:
          type: string
          description: The node ID.
        name:
          type: string
          description: The node's hostname.
        at:
          type: string
          format: date-time
          description: The measurement time, according to the node's clock.
        cores:
          type: integer
          format: int32
          description: The number of CPU cores.
        cpu:
          type: number
          format: double
          description: The CPU usage of the entire host, in cores.
        memoryBytes:
          type: integer
          format: int64
          description: The memory usage of the entire host.
        memoryTotalBytes:
          type: integer
          format: int64
          description: The host's total memory.
        disks:
          type: array
          items:
            $ref: '#/components/schemas/DiskUsageViewDisk'
          description: The file systems that the node could measure, at most 15.
        tasks:
          type: array
          items:
            $ref: '#/components/schemas/UsageViewTask'
          description: The usage of the tasks that run on the node.
    UsageViewTask:
      description: A task's resource usage during its node's latest measurement interval.
      type: object
      required: [task, cpu, memoryBytes, receivedPerSecond, sentPerSecond]
      properties:
        task:
          type: string
          description: The task ID.
        cpu:
          type: number
          format: double
          description: The CPU usage, in cores. For example, 0.5 is half of one core.
        memoryBytes:
          type: integer
          format: int64
          description: The memory usage, excluding reclaimable memory.
        memoryLimitBytes:
          type: [integer, 'null']
          format: int64
          description: The memory limit, or null if there is none.
        receivedPerSecond:
          type: integer
          format: int64
          description: The network receive rate, in bytes per second, or 0 for a task on the host network.
        sentPerSecond:
          type: integer
          format: int64
          description: The network transmit rate, in bytes per second, or 0 for a task on the host network.
    UsageViewUnresponsiveNode:
      description: A node that did not respond.
      type: object
      required: [node, name, reason]
      properties:
        node:
          type: string
          description: The node ID.
        name:
          type: string
          description: The node's hostname.
        reason:
          type: string
          description: A human-readable explanation.
    ViewChange:
      description: An incremental update to an object, which lets a client keep its copy current without
        fetching the object again.
      type: object
      required: [op, kind, id, fields]
      properties:
        op:
          type: string
          enum: [created, updated, deleted]
          description: 'The operation. Allowed values: `created`, `updated`, or `deleted`.'
        kind:
          type: string
          enum: [node, service, stack, task]
          description: 'The object''s kind. Allowed values: `node`, `service`, `stack`, or `task`.'
        id:
          type: string
          description: The object's ID.
        fields:
          type: object
          description: 'The fields of the object''s view (`NodeView`, `ServiceView`, `StackView`, or `TaskView`):
            all fields for a created object, the changed fields for an updated object, and none for a deleted
            object. The `health` of an object and the task counts of a service are sent whenever they may
            have changed. Other counts are only as recent as the last change to this object.'
    VolumeRestoreRequest:
      description: A request to restore a volume. Empty values select the defaults.
      type: object
      properties:
        backup:
          type: string
          description: The backup whose repository to read; by default, the one that covers the source.
        snapshot:
          type: string
          description: A snapshot ID; by default, the backup's latest complete snapshot of the source.
        source:
          type: string
          description: The name of the volume in the snapshot; by default, that of the restored volume.
        node:
          type: string
          description: The node that receives the data; by default, the volume's node if it is available.
        force:
          type: boolean
          description: Whether to restore although that can lose data. The `force` parameter has the same
            effect.
        alone:
          type: boolean
          description: Whether to restore only this volume. By default, the other volumes of its services
            are restored from the same run of the backup, unless the source is another volume.
    VolumeRestoreRequestCompanion:
      description: The restore of a volume that is restored along with the requested one.
      type: object
      required: [id, snapshot]
      properties:
        id:
          type: string
          description: The ID of the restore.
        snapshot:
          $ref: '#/components/schemas/BackupSnapshotView'
          description: The selected snapshot, whose target is the volume.
    VolumeRestoreRequestStarted:
      description: A restore that has started. Its progress is part of its backup's status.
      type: object
      required: [id, backup, node, snapshot, warnings, blocked, unused, companions]
      properties:
        id:
          type: string
          description: The ID of the restore.
        backup:
          type: string
          description: The name of the backup.
        node:
          type: string
          description: The hostname of the node that receives the data.
        snapshot:
          $ref: '#/components/schemas/BackupSnapshotView'
          description: The selected snapshot.
        warnings:
          type: array
          items:
            type: string
          description: The consequences that the user should know about.
        blocked:
          type: boolean
          description: Whether a service cannot start on the node, which a warning explains.
        unused:
          type: boolean
          description: Whether no service mounts the volume, so that the restore stops no task.
        companions:
          type: array
          items:
            $ref: '#/components/schemas/VolumeRestoreRequestCompanion'
          description: The restores of the other volumes of the same services.
    VolumeView:
      description: A named local volume and its copies on the cluster's nodes.
      type: object
      required: [name, nodeId, node, moveError, hold, startingServices, startError, copies, divergedCopies,
        history]
      properties:
        name:
          type: string
          description: The volume's name.
        nodeId:
          type: string
          description: The ID of the node to which the volume is bound, or empty if it is not bound.
        node:
          type: string
          description: The hostname of that node, or empty.
        move:
          oneOf:
            - $ref: '#/components/schemas/VolumeViewMove'
            - type: 'null'
          description: The move in progress, or null.
        moveError:
          type: string
          description: Why the latest move failed, or empty.
        moveFailure:
          oneOf:
            - $ref: '#/components/schemas/ReasonView'
            - type: 'null'
          description: The code and arguments of `moveError`, or null.
        hold:
          type: string
          description: '`being backed up` or `being restored` while that keeps the tasks stopped, or empty.'
        startingServices:
          type: array
          items:
            type: string
          description: The services that follow the binding and have a task that is not running yet.
        startError:
          type: string
          description: Why one of those services last failed on the bound node, or empty.
        pauseMillis:
          type: [integer, 'null']
          format: int64
          description: The longest time from the request to stop a task until its replacement was running,
            among the running tasks that were replaced for a reason such as a move; or null.
        copies:
          type: array
          items:
            $ref: '#/components/schemas/VolumeViewCopy'
          description: The copies, starting with the bound one.
        divergedCopies:
          type: array
          items:
            type: string
          description: The names of the volumes in which former primaries keep the data that they had at
            a failover, sorted. This includes those that still await their name.
        lastBackup:
          oneOf:
            - $ref: '#/components/schemas/VolumeViewSnapshot'
            - type: 'null'
          description: The latest complete snapshot that the cluster has recorded, or null.
        standby:
          oneOf:
            - $ref: '#/components/schemas/StandbyView'
            - type: 'null'
          description: The standby copy, or null if no service asks for one.
        history:
          type: array
          items:
            $ref: '#/components/schemas/VolumeViewHistoryEntry'
          description: All copies, newest first, including snapshots and copies that have other names.
    VolumeViewCopy:
      description: The volume on one node.
      type: object
      required: [nodeId, node, nodeState, status, sizeError, services]
      properties:
        nodeId:
          type: string
          description: The node's ID.
        node:
          type: string
          description: The node's hostname.
        nodeState:
          type: string
          enum: [ready, down, unknown, disconnected, removed]
          description: 'The node''s state. Allowed values: `ready`, `down`, `unknown`, `disconnected`, or
            `removed` if it has left the cluster.'
        status:
          type: string
          enum: [bound, missing, recreated, outdated, newer, diverged, unbound, released, standby, retained,
            incomplete]
          description: 'The copy''s relation to the binding. Allowed values: `bound`, `missing`, `recreated`,
            `outdated`, `newer`, `diverged`, `unbound`, `released`, `standby`, `retained` or `incomplete`.'
        sizeBytes:
          type: [integer, 'null']
          format: int64
          description: The total size of the files, or null if it was not requested or is unknown.
        sizeError:
          type: string
          description: Why the node could not be queried for the size, or empty.
        services:
          type: array
          items:
            type: string
          description: The names of the services that use this copy.
    VolumeViewHistoryEntry:
      description: A copy from which the volume's services might continue.
      type: object
      required: [role, name, node, backup, command]
      properties:
        role:
          type: string
          enum: [newer, primary, outdated, standby, snapshot, diverged, retained, pre-restore, released,
            previous, unknown, recreated, incomplete, missing]
          description: 'The copy''s relation to the volume. Allowed values: `newer`, `primary`, `outdated`,
            `standby`, `snapshot`, `diverged`, `retained`, `pre-restore`, `released`, `previous`, `unknown`,
            `recreated`, `incomplete` or `missing`.'
        name:
          type: string
          description: The name of the volume that has the data, or the short ID of a snapshot.
        node:
          type: string
          description: The hostname of the node that has the copy, or empty for a snapshot.
        backup:
          type: string
          description: The name of the backup that saved a snapshot, or empty.
        time:
          type: [string, 'null']
          format: date-time
          description: The time after which the copy lacks writes, or null if it is current or that is unknown.
        command:
          type: string
          description: The shell command that continues from the copy, or empty if there is none. A comment
            at its end states what the user must do first.
    VolumeViewMove:
      description: A move in progress.
      type: object
      required: [nodeId, node, phase, volumes, bytesPerSecond]
      properties:
        nodeId:
          type: string
          description: The ID of the node that receives the data.
        node:
          type: string
          description: The hostname of that node.
        phase:
          type: string
          enum: [copying, stopping, finishing, fencing, promoting]
          description: 'The current phase. Allowed values: `copying` while the tasks run, `stopping` until
            they have stopped, and then `finishing`. A failover is `fencing`, and then `promoting`.'
        volumes:
          type: array
          items:
            type: string
          description: The names of all volumes that move together, sorted.
        bytesPerSecond:
          type: integer
          format: int64
          description: The bandwidth limit while the tasks run, or 0 for none.
        budgetWait:
          oneOf:
            - $ref: '#/components/schemas/ReasonView'
            - type: 'null'
          description: Why a disruption budget does not allow the tasks to stop now, or null.
    VolumeViewMoveRequest:
      description: A request to move a volume.
      type: object
      required: [node]
      properties:
        node:
          type: string
          description: The ID, ID prefix or hostname of the node that receives the data.
        replace:
          type: boolean
          description: Whether to delete a volume with the same name on that node.
        bytesPerSecond:
          type: integer
          format: int64
          description: The bandwidth limit while the tasks run, at least 1024, or 0 (the default) for none.
    VolumeViewMoveStatus:
      description: The progress of a move, which the leader keeps in memory only.
      type: object
      required: [pass, doneBytes, totalBytes, waitingFor]
      properties:
        pass:
          type: integer
          format: int32
          description: The number of the latest pass under this leader, or 0 before the first pass and during
            a wait.
        doneBytes:
          type: integer
          format: int64
          description: The total size of the files that the pass has copied.
        totalBytes:
          type: integer
          format: int64
          description: The total size of the files that the pass is known to need.
        waitingFor:
          type: string
          description: '`backup`, `job`, `dependency`, `budget`, `image`, `nodes`, `tasks`, `inventory`,
            or empty.'
    VolumeViewOutcome:
      description: The result of a request that changes a volume.
      type: object
      required: [volume, warnings, blocked]
      properties:
        volume:
          $ref: '#/components/schemas/VolumeView'
          description: The volume after the change, without sizes.
        warnings:
          type: array
          items:
            type: string
          description: The consequences that the user should know about.
        blocked:
          type: boolean
          description: Whether a service cannot start on the target node of a move, which a warning explains.
    VolumeViewSnapshot:
      description: A complete snapshot of the volume.
      type: object
      required: [id, backup, time, onVolumeDisk]
      properties:
        id:
          type: string
          description: The short ID of the snapshot.
        backup:
          type: string
          description: The name of the backup that saved it.
        time:
          type: string
          format: date-time
          description: The time at which the snapshot was started; later changes may be absent from it.
        onVolumeDisk:
          type: boolean
          description: Whether the repository is on the volume's own file system.
    WatchEntry:
      description: One entry in a watch stream.
      type: object
      required: [revision, at, op, kind, id, name, summary, reason, source, count, warning, category, actor]
      properties:
        revision:
          type: integer
          format: int64
          description: The revision of the commit that contains the change.
        at:
          type: string
          format: date-time
          description: The commit time.
        op:
          type: string
          description: '`created`, `updated`, `deleted`, `waiting`, `event`, or `term`.'
        kind:
          type: string
          description: The object's kind.
        id:
          type: string
          description: The object's ID.
        name:
          type: string
          description: The object's display name; for a task, `service.slot`.
        summary:
          type: string
          description: A short summary of the change.
        reason:
          type: string
          description: The reason for the change, or empty if none was recorded.
        source:
          type: string
          description: The controller or admission operation that caused the change (events only).
        firstAt:
          type: [string, 'null']
          format: date-time
          description: The time of the first occurrence, or null if there is only one or it is unknown.
        count:
          type: integer
          format: int32
          description: The number of occurrences that this entry represents; 1 unless repeats of an event
            were folded, in which case the other fields describe the latest occurrence.
        warning:
          type: boolean
          description: Whether the entry is an event that reports a problem.
        category:
          type: string
          description: '`deployment`, `change`, `problem`, `recovery`, or `routine` (events only).'
        actor:
          type: string
          description: The user, token or component that caused the change (events only).
        detail:
          oneOf:
            - $ref: '#/components/schemas/ReasonView'
            - type: 'null'
          description: The code, arguments and remedies of the wait reason or failure that the entry reports,
            or null if it reports neither.
