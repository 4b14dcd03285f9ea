# Entry point for all development tasks. Run `make` without arguments to list the targets.
SHELL := /bin/bash
.DEFAULT_GOAL := help

SEEDS ?= 200
FROM ?= 0
# Each feature simulation runs 5% of the seeds, unless TEST selects it.
FEATURE_SEEDS ?= $(if $(TEST),$(SEEDS),$(shell echo $$(( ($(SEEDS) + 19) / 20 ))))
BUGS ?=
ROUNDS ?= 200
MOVES ?= 20
FAILOVERS ?= 10
FUZZ_SECONDS ?= 90
SEED ?= $$RANDOM$$RANDOM
MINUTES ?= 10
FAVOR ?=
DIST ?=
MVN ?= mvn
MVN_FLAGS ?= --batch-mode

DEMO = "$$JAVA_HOME/bin/java" -cp testing/testbed/target/classes dev.skep.testbed.demo.Demo
CHAOS = "$$JAVA_HOME/bin/java" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx1g --enable-native-access=ALL-UNNAMED \
  --sun-misc-unsafe-memory-access=allow \
  -cp "testing/e2e/target/test-classes:$$(cat testing/e2e/target/test.classpath)" \
  dev.skep.server.e2e.chaos.Chaos

# The first round of this seed reboots, prunes, fills and floods the database's node during a move, an apply, a bad commit
# and a rollback.
E2E_SEED = 102615

# Evaluated once per recipe that builds, so that `make help` works without a JDK.
JDK = .mvn/ensure-tools $(firstword $(MVN)) && export JAVA_HOME="$$(.mvn/find-jdk)"
MAVEN = $(JDK) && $(MVN) $(MVN_FLAGS)
UNIT_TESTS = $(MAVEN) -Dsurefire.failIfNoSpecifiedTests=false test
# Failsafe would report the failure of an earlier run for a module that has no selected tests.
INTEGRATION_TESTS = rm -f */target/failsafe-reports/failsafe-summary.xml && \
  $(MAVEN) -Pit -Dskep.unit.skip=true -Dfailsafe.failIfNoSpecifiedTests=false verify
TEST_TIMEOUT = -Dskep.test.timeout=1800 -Djunit.jupiter.execution.timeout.threaddump.enabled=true
WITH_SOAK = -Dskep.test.excluded=corpus -Dskep.soak=true
ENGINE_TESTS = -Dskep.test.excluded=corpus,scenario,release,guest -Dskep.soak=true -pl agent,server -am \
  '-Dfailsafe.includes=dev/skep/agent/**/*IT.java,dev/skep/server/**/*IT.java'

# With 500 or more seeds, the C2 compiler and a large young generation pay off. On two CPUs, JIT
# compilation competes with the simulation, so these options limit inlining.
LONG_SIMULATION = '-Dskep.test.effort=-Xmn200m -XX:MaxInlineLevel=7 -XX:FreqInlineSize=120 -XX:InlineSmallCode=700 -XX:LoopUnrollLimit=0 -XX:-PartialPeelLoop'

SOAK_PARTS = soak-unit soak-kill soak-power soak-damage soak-damage-stale soak-engine-installed soak-engine-newest \
  soak-scenarios soak-pressure soak-compose soak-moves soak-failovers-ext4 soak-failovers-xfs soak-replication soak-chaos soak-endurance soak-ipvs soak-package soak-install soak-guest soak-simulation soak-simulation-features soak-fuzz mutations

.PHONY: help build test lint lint-javascript e2e chaos test-one golden test-engine test-corpus test-arm64 coverage lint-workflows simulate soak soak-parts \
  $(SOAK_PARTS) bench dist packages demo demo-down format clean require-root

help: ## List the available targets
	@awk -F':.*## ' '/^[a-z0-9-]+:.*## / { printf "  %-25s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

build: ## Compile and package all modules without running tests
	@$(MAVEN) -T 1C -DskipTests package

test: ## Run the unit tests, the simulations, and a three-manager cluster (needs no root)
	@$(MAVEN) $(TEST_TIMEOUT) -T 1.5C package

lint: lint-javascript ## Check the formatting, and run Error Prone, NullAway, and ESLint
	@$(MAVEN) -q -T 1C -Plint test-compile

lint-javascript: ## Run ESLint on the dashboard and its tests
	@.mvn/ensure-tools $(firstword $(MVN)) && mkdir -p server/target/eslint && cp server/src/test/npm/* server/target/eslint
	@cd server/target/eslint && npm ci --ignore-scripts --prefer-offline --no-audit --no-fund --loglevel=error > /dev/null
	@server/target/eslint/node_modules/.bin/eslint --config server/target/eslint/eslint.config.mjs --max-warnings 0 \
	  server/src/main/resources server/src/test/javascript packaging

e2e: require-root ## Run the integration tests with real hosts, Docker Engines, and disks, and one chaos round (needs root)
	@$(INTEGRATION_TESTS) $(TEST_TIMEOUT) -T 2 '-Dskep.dist.output=$(abspath target/dist)'
	@$(JDK) && $(CHAOS) target/dist/skep $(E2E_SEED) 0 target

chaos: require-root $(if $(DIST),build,dist) ## Run all features together under random faults (MINUTES=10; SEED=N repeats a schedule; FAVOR=a,b favors faults, transfer, standby, or routes; DIST=DIR tests another build)
	@$(JDK) && $(CHAOS) '$(or $(DIST),target/dist/skep)' "$(SEED)" '$(MINUTES)' target '$(FAVOR)'

test-one: ## Run one test class or method (TEST=RestartControllerTest, TEST=NetworksIT)
	@[ -n '$(TEST)' ] || { echo 'specify a test, as in: make test-one TEST=RestartControllerTest' >&2; exit 2; }
	@git ls-files -co --exclude-standard | grep -q "/$$(test='$(TEST)'; echo "$${test%%[!A-Za-z0-9]*}").java$$" || \
	  { echo 'no such test class: $(TEST)' >&2; exit 2; }
	@$(if $(findstring IT,$(TEST)),$(INTEGRATION_TESTS) '-Dit.test=$(TEST)',$(UNIT_TESTS) '-Dtest=$(TEST)') \
	  -Dskep.test.excluded=corpus

golden: ## Rewrite the schema listing and golden data of the current, unreleased feature level
	@$(UNIT_TESTS) -pl api -Dtest=StoredSchemaTest -Dskep.golden.write=true
	@$(INTEGRATION_TESTS) -pl server -am -Dit.test=GoldenDataIT -Dskep.golden.write=true

test-engine: ## Run the tests that need one Docker Engine on your own engine, with Testcontainers (needs no root)
	@$(INTEGRATION_TESTS) -Dgroups=engine

test-corpus: ## Compare skep with Docker on third-party stack files (CORPUS=directory)
	@[ -d '$(CORPUS)' ] || { echo 'specify the corpus directory, as in: make test-corpus CORPUS=DIR' >&2; exit 2; }
	@$(UNIT_TESTS) -pl manifests -am -Dgroups=corpus -Dskep.test.excluded=soak '-Dskep.corpus=$(abspath $(CORPUS))'

test-arm64: require-root ## Build arm64 packages in target/arm64 on another architecture, and test them under emulation
	@$(MAVEN) -q -T 1C -DskipTests package dependency:build-classpath -Dmdep.outputFile=target/test.classpath
	@$(MAVEN) -q cyclonedx:makeAggregateBom && testing/package/arm64

coverage: ## Run `make test` with JaCoCo, print each module's coverage, and write reports to */target/site/jacoco
	@rm -f target/jacoco.exec */target/site/jacoco/jacoco.csv
	@$(MAVEN) -T 1C -Pcoverage package
	@$(MAVEN) -q -Pcoverage jacoco:report
	@for report in */target/site/jacoco/jacoco.csv; do awk -F, -v module="$${report%%/*}" \
	  'NR > 1 { branches += $$6 + $$7; taken += $$7; lines += $$8 + $$9; run += $$9 } \
	   END { printf "%-14s %3.0f%% of lines, %3.0f%% of branches\n", module, 100 * run / lines, branches ? 100 * taken / branches : 100 }' \
	  "$$report"; done

lint-workflows: ## Check the GitHub workflows (needs actionlint)
	actionlint .github/workflows/*.yml examples/*/.github/workflows/*.yml

simulate: ## Run the simulations (SEEDS=200 FROM=0; TEST=NAME selects one; SEEDS=1 prints traces)
	@$(UNIT_TESTS) -q --fail-at-end -pl store-atomix,testing/simulation -am '-Dtest=$(or $(TEST),*SimulationTest)' \
	  -Dskep.sim.feature.seeds=$(FEATURE_SEEDS) \
	  $(if $(shell [ $(SEEDS) -lt 500 ] || echo long),$(LONG_SIMULATION)) -Dskep.sim.seeds=$(SEEDS) -Dskep.sim.from=$(FROM)

mutations: ## Check that the simulation detects each injected bug (BUGS=a,b selects bugs; RECORD=1 saves the seeds)
	@$(UNIT_TESTS) $(WITH_SOAK) -q -pl testing/simulation -am -Dtest=PlantedBugsTest -Dskep.mutations.bugs=$(BUGS) -Dskep.mutations.record=$(RECORD)

soak: require-root ## Run the mutation tests and the following parts, each but soak-endurance sized for at most an hour on two idle cores
	@$(MAKE) --keep-going --jobs=1 $(SOAK_PARTS)

soak-parts:
	@echo $(SOAK_PARTS)

soak-unit: ## Run the unit tests that are too slow for `make test`
	@$(UNIT_TESTS) $(WITH_SOAK) -pl server -am -Dgroups=soak

soak-kill: ## Kill and freeze managers while clients write (ROUNDS=200)
	@$(INTEGRATION_TESTS) $(WITH_SOAK) -pl store-atomix -am -Dit.test=KillRoundsIT,FaultsIT -Dskep.kill.rounds=$(ROUNDS)

soak-power: require-root ## Cut the power of all managers 100 times
	@$(INTEGRATION_TESTS) $(WITH_SOAK) -pl store-atomix -am -Dit.test=PowerLossIT -Dskep.power.rounds=100

soak-damage: ## Damage each file of a manager that is alone or has healthy peers
	@$(INTEGRATION_TESTS) $(WITH_SOAK) -pl store-atomix -am '-Dit.test=DamageIT#*HealthyPeers+singleManager*' -Dskep.damage=all

soak-damage-stale: ## Damage each file of a manager that restarts together with an outdated peer
	@$(INTEGRATION_TESTS) $(WITH_SOAK) -pl store-atomix -am '-Dit.test=DamageIT#*StalePeer' -Dskep.damage=all

soak-engine-installed: require-root ## Run all agent and server integration tests on the installed Docker Engine
	@$(INTEGRATION_TESTS) $(ENGINE_TESTS) -Dskep.testbed.engines=installed

soak-engine-newest: require-root ## Run the same tests on the latest Docker Engine
	@$(INTEGRATION_TESTS) $(ENGINE_TESTS) -Dskep.testbed.engines=newest

soak-scenarios: require-root ## Run PostgreSQL, Traefik, node failure, and network scenarios, and compare placement with Swarm
	@$(INTEGRATION_TESTS) -Dskep.test.excluded=corpus,pressure,compose,moves,failovers -Dskep.soak=true -pl server -am -Dgroups=scenario

soak-pressure: require-root ## Flood the logs on a small disk, fill it, and run a hostile deployer
	@$(INTEGRATION_TESTS) $(WITH_SOAK) -pl server -am -Dgroups=pressure -Dskep.it.forks=1

soak-compose: require-root ## Compare skep with Docker Compose, and run ten Compose projects on three hosts
	@$(INTEGRATION_TESTS) $(WITH_SOAK) -pl server -am -Dgroups=compose -Dskep.it.forks=1

soak-moves: require-root ## Move the volumes of PostgreSQL and SQLite while both are under load (MOVES=20)
	@$(INTEGRATION_TESTS) $(WITH_SOAK) -pl server -am -Dgroups=moves -Dskep.moves=$(MOVES)

soak-failovers-ext4: require-root ## Cut the power under PostgreSQL, MariaDB, and SQLite, and check their promoted standby copies (FAILOVERS=10)
	@$(INTEGRATION_TESTS) $(WITH_SOAK) -pl server -am '-Dit.test=DatabaseFailoversIT#*OnExt4*' -Dskep.failovers=$(FAILOVERS)

soak-failovers-xfs: require-root ## Run the same test on a file system with reflinks
	@$(INTEGRATION_TESTS) $(WITH_SOAK) -pl server -am '-Dit.test=DatabaseFailoversIT#*OnXfs*' -Dskep.failovers=$(FAILOVERS)

soak-replication: require-root ## Fill a standby's disk, partition its primary, kill skepd in a pause, and run the Patroni example under faults
	@$(INTEGRATION_TESTS) $(WITH_SOAK) -pl server -am '-Dit.test=DatabaseFailoversIT#databasesSurvive*,PatroniIT' -Dskep.it.forks=1

soak-chaos: ## Run the chaos test for 35 minutes with a new seed
	@$(MAKE) chaos MINUTES=35

soak-endurance: ## Change all features for 90 minutes without faults, and check that no daemon's use of resources grows
	@$(MAKE) chaos MINUTES=90 FAVOR=steady

soak-ipvs: require-root ## Run all data plane tests in a virtual machine with IPVS
	@$(INTEGRATION_TESTS) -pl net-overlay -am -Dit.test=GuestIT -Dskep.guest.all=true

soak-package: require-root packages ## Run the deb on old processors, and install, upgrade, remove, and purge it in a container with systemd (PREVIOUS=DEB upgrades from that package)
	@testing/package/run target/release/*.deb $(PREVIOUS)

soak-install: require-root packages ## Create, upgrade, reboot, and shrink a cluster over SSH, and run the tutorial on it
	@$(INTEGRATION_TESTS) $(WITH_SOAK) -pl server -am -Dgroups=release -Dskep.it.forks=1

soak-guest: require-root packages ## Install the deb in a virtual machine with Debian's kernel, join it to a cluster, and reboot it
	@$(INTEGRATION_TESTS) $(WITH_SOAK) -pl server -am -Dit.test=GuestHostIT '-Dskep.dist=$(abspath target/dist/skep)'

soak-simulation: ## Run the simulations of the control plane and the disks with 10,000 seeds
	@$(MAKE) simulate SEEDS=10000 TEST=SimulationTest,DiskSimulationTest

soak-simulation-features: ## Run the simulation of each feature with 500 seeds
	@$(MAKE) simulate SEEDS=500 'TEST=*SimulationTest,!SimulationTest,!DiskSimulationTest'

soak-fuzz: ## Fuzz each decoder of untrusted input with Jazzer (FUZZ_SECONDS=90 per decoder; TEST=NAME selects one)
	@$(UNIT_TESTS) -pl cli,server -am -Dgroups=fuzz '-Dtest=$(or $(TEST),*FuzzTest)' -Dskep.fuzz.seconds=$(FUZZ_SECONDS)

require-root:
	@[ "$$(id -u)" = 0 ] || { echo 'these tests create network namespaces and mounts: run make as root' >&2; exit 2; }

bench: dist ## Run the benchmarks and report regressions (ONLY=store,scale selects suites; BASE=DIR compares builds; RECORD=1 updates the baseline)
	@$(JDK) && testing/bench/run

dist: ## Build the distribution in target/dist as a directory and a tarball, with a bundled Java runtime
	@$(MAVEN) -q -T 1C -DskipTests package && packaging/assemble && packaging/assemble-cli

packages: dist ## Build the deb, the tarball, an SBOM, and checksums for this machine's architecture in target/release
	@$(MAVEN) -q cyclonedx:makeAggregateBom && packaging/package

demo: dist ## Start a local three-node cluster, deploy a stack, and kill a node (SIMULATED=1 simulates the containers even as root)
	@$(JDK) && $(DEMO) up target/dist/skep $(if $(SIMULATED),--simulated)

demo-down: ## Stop the demo cluster and remove its files
	@$(JDK) && if [ -d testing/testbed/target/classes ]; then $(DEMO) down; fi

format: ## Format the source code
	@$(MAVEN) -q spotless:apply

clean: ## Remove the build output
	@$(MAVEN) -q clean && rm -rf target
