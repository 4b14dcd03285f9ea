# The parts of `make soak`. Each is also a target, and all but soak-endurance take at most an hour on two idle cores.

SOAK_GROUPS = store simulation hosts data release
SOAK_store = kill power damage damage-stale
SOAK_simulation = simulation simulation-features mutations fuzz
SOAK_hosts = $(addprefix share-,$(shell seq 15)) core engine-installed engine-newest pressure compose transcripts keycloak ipvs
SOAK_data = moves failovers-ext4 failovers-xfs replication chaos endurance
SOAK_release = package install apt upgrade guest guest-manager

# The selected parts, as GROUP/PART.
SOAK_PARTS = $(foreach group,$(or $(GROUP),$(SOAK_GROUPS)),$(addprefix $(group)/, \
  $(or $(SOAK_$(group)),$(error unknown GROUP '$(group)': use one of $(SOAK_GROUPS)))))

ENGINE_TESTS = '--tests=agent/*IT,server/*IT,e2e/*IT' '--tags=!scenario' -Dskep.replay.all=true

soak-status: ### Print the commit at which each part of `make soak` last passed
	@testing/soak status $(SOAK_PARTS)

soak-parts:
	@echo $(addprefix soak-,$(notdir $(SOAK_PARTS)))

soak-kill: ### Kill and freeze managers while clients write (ROUNDS=200)
	@$(SELECT) --tests=KillRoundsIT,FaultsIT -Dskep.kill.rounds=$(or $(ROUNDS),200)

soak-power: require-root ### Cut the power of all managers 100 times
	@$(SELECT) --tests=PowerLossIT -Dskep.power.rounds=100

soak-damage: ### Damage each file of a manager that is alone or has healthy peers
	@$(SELECT) '--tests=DamageIT#*HealthyPeers+singleManager*' -Dskep.damage=all

soak-damage-stale: ### Damage each file of a manager that restarts together with an outdated peer
	@$(SELECT) '--tests=DamageIT#*StalePeer' -Dskep.damage=all

soak-simulation: ### Run the simulations of the control plane and the disks with 10,000 seeds
	@$(MAKE) simulate SEEDS=10000 TEST=SimulationTest,DiskSimulationTest

soak-simulation-features: ### Run the simulation of each feature with 500 seeds
	@$(MAKE) simulate SEEDS=500 'TEST=*SimulationTest,!SimulationTest,!DiskSimulationTest'

soak-mutations: mutations

soak-fuzz: fuzz

soak-share-%: require-root ### Run one share of the integration tests, as in soak-share-7
	@$(call tests,rotation) --share=$* --core=false -Dskep.route.changes=200

soak-core: e2e

soak-engine-installed: require-root ### Run the integration tests of the agent and the daemon on the installed Docker Engine
	@$(SELECT) $(ENGINE_TESTS) -Dskep.testbed.engines=installed

soak-engine-newest: require-root ### Run the same tests on the latest Docker Engine
	@$(SELECT) $(ENGINE_TESTS) -Dskep.testbed.engines=newest

soak-pressure: require-root ### Flood the logs on a small disk, fill it, and run a hostile deployer
	@$(SELECT) --tests=ResourcePressureIT,HostileDeployerIT --jvms=1

soak-compose: require-root ### Compare skep with Docker Compose, and run ten Compose projects on three hosts
	@$(SELECT) --tests=ComposeComparisonIT,ComposeApplicationsIT --jvms=1

soak-transcripts: require-root ### Replay users' Swarm sessions on three hosts with the docker CLI
	@$(SELECT) --tests=TranscriptIT

soak-keycloak: ### Sign in with Keycloak, a browser, and the CLI
	@$(SELECT) --tests=KeycloakIT

soak-ipvs: require-root ### Run all data plane tests in a virtual machine with IPVS
	@$(SELECT) --tests=GuestIT -Dskep.guest.all=true

soak-moves: require-root ### Move the volumes of PostgreSQL and SQLite while both are under load (MOVES=20)
	@$(SELECT) --tests=DatabaseMovesIT -Dskep.moves=$(or $(MOVES),20)

soak-failovers-ext4: require-root ### Cut the power under PostgreSQL, MariaDB, and SQLite, and check their promoted standby copies (FAILOVERS=10)
	@$(SELECT) '--tests=DatabaseFailoversIT#*OnExt4*' -Dskep.failovers=$(or $(FAILOVERS),10)

soak-failovers-xfs: require-root ### Run the same test on a file system with reflinks
	@$(SELECT) '--tests=DatabaseFailoversIT#*OnXfs*' -Dskep.failovers=$(or $(FAILOVERS),10)

soak-replication: require-root ### Fill a standby's disk, partition its primary, kill skepd in a pause, and run the Patroni and RabbitMQ examples
	@$(SELECT) '--tests=DatabaseFailoversIT#databasesSurvive*,PatroniIT,RabbitMqIT' --jvms=1

soak-chaos: ### Run the chaos test for 35 minutes with a new seed
	@$(MAKE) chaos MINUTES=35

soak-endurance: ### Change all features for 90 minutes without faults, and check that no daemon's use of resources grows
	@$(MAKE) chaos MINUTES=90 FAVOR=steady

soak-package: require-root packages ### Run the deb on old processors, and install, upgrade, remove, and purge it in a container with systemd (PREVIOUS=DEB upgrades from that package)
	@$(JDK) && testing/package/without-jlink
	@testing/package/run target/release/*.deb $(PREVIOUS)

soak-install: require-root packages ### Create, upgrade, reboot, and shrink a cluster over SSH, and run the tutorial on it
	@$(SELECT) --tests=ClusterLifecycleIT,ClusterMaintenanceIT,ClusterTutorialIT,NodeRebootIT --jvms=1

soak-apt: require-root packages ### Install from the apt repository on Debian 12 and 13, and upgrade three managers of the previous release together
	@testing/package/previous > /dev/null
	@$(SELECT) --tests=AptRepositoryIT

soak-upgrade: ### Upgrade a cluster of the previous release under the workload of the chaos test (PREVIOUS_DIST=DIR skips its build)
	@$(MAKE) chaos SEED=upgrade MINUTES=0

soak-guest: require-root packages ### Install the deb in a virtual machine with Debian's kernel, join it to a cluster, and reboot it
	@$(SELECT) --tests=GuestHostIT '-Dskep.dist=$(abspath target/dist/skep)'

soak-guest-manager: require-root packages ### Cut the power of a virtual machine while it is the leader and has the primary of a volume
	@$(SELECT) --tests=GuestManagerIT '-Dskep.dist=$(abspath target/dist/skep)'
