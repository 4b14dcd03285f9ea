# Entry point for all development tasks. Run `make` without arguments to list the targets.
SHELL := /bin/bash
.DEFAULT_GOAL := help

SEEDS ?= 200
FROM ?= 0
BUGS ?=
ROUNDS ?= 1000
MVN ?= mvn
MVN_FLAGS ?= --batch-mode

DEMO = "$$JAVA_HOME/bin/java" -cp testbed/target/classes dev.skep.testbed.demo.Demo

ONLY_IT = -Pit -Dtest=none -Dsurefire.failIfNoSpecifiedTests=false -Dfailsafe.failIfNoSpecifiedTests=false

# Evaluated once per recipe that builds, so that `make help` works without a JDK.
JDK = export JAVA_HOME="$$(.mvn/find-jdk)" && [ -n "$$JAVA_HOME" ]

.PHONY: help build test simulate mutations soak bench dist demo demo-down format clean

help: ## List the available targets
	@awk -F':.*## ' '/^[a-z-]+:.*## / { printf "  %-12s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

build: ## Compile and package all modules without running tests
	@$(JDK) && $(MVN) $(MVN_FLAGS) -DskipTests package

test: ## Run all checks: formatting, nullness, layering, and unit, simulation, and integration tests
	@$(JDK) && $(MVN) $(MVN_FLAGS) -Pit verify

# With 500 or more seeds, the C2 compiler (about 20 seconds of compilation) and a large young generation pay off.
simulate: ## Run the control plane and disk failure simulations (SEEDS=200 FROM=0; SEEDS=1 prints traces)
	@$(JDK) && $(MVN) $(MVN_FLAGS) -q --fail-at-end -pl store-atomix,simulation -am test \
	  '-Dtest=DiskSimulationTest,SimulationTest' \
	  $$([ $(SEEDS) -lt 500 ] || echo '-Dskep.test.effort=-Xmn200m') \
	  -Dsurefire.failIfNoSpecifiedTests=false -Dskep.sim.seeds=$(SEEDS) -Dskep.sim.from=$(FROM)

mutations: ## Check that the simulation detects each injected controller bug (SEEDS=200; BUGS=a,b selects bugs)
	@$(JDK) && $(MVN) $(MVN_FLAGS) -q -pl simulation -am test -Dtest=PlantedBugsTest \
	  -Dsurefire.failIfNoSpecifiedTests=false -Dskep.mutations.seeds=$(SEEDS) -Dskep.mutations.bugs=$(BUGS)

soak: ## Run the long tests: kill -9 (ROUNDS=1000), power loss, file corruption, old and new Docker Engines, WordPress, IPVS, 20,000 seeds, mutations
	@$(JDK) && $(MVN) $(MVN_FLAGS) $(ONLY_IT) -pl store-atomix -am verify -Dit.test=KillRoundsIT \
	  -Dskep.kill.rounds=$(ROUNDS)
	@$(JDK) && $(MVN) $(MVN_FLAGS) $(ONLY_IT) -pl store-atomix -am verify -Dit.test=PowerLossIT,DamageIT \
	  -Dskep.power.rounds=200 -Dskep.damage=all -Dskep.soak=true
	@$(JDK) && for engines in installed newest; do \
	  $(MVN) $(MVN_FLAGS) $(ONLY_IT) -pl agent,server -am verify -Dskep.soak=true -Dskep.testbed.engines=$$engines \
	    '-Dit.test=dev/skep/agent/**/*IT,dev/skep/server/**/*IT' || exit; \
	done
	@$(JDK) && $(MVN) $(MVN_FLAGS) $(ONLY_IT) -pl net-overlay -am verify -Dit.test=GuestIT -Dskep.guest.all=true
	@$(MAKE) simulate SEEDS=20000
	@$(MAKE) mutations SEEDS=2000

bench: dist ## Run the benchmarks and report regressions (ONLY=store,scale selects suites; RECORD=1 updates the baseline)
	@$(JDK) && bench/run

dist: ## Build the distribution in target/dist as a directory and a tarball, with a bundled Java runtime
	@$(JDK) && $(MVN) $(MVN_FLAGS) -q -DskipTests package && server/src/dist/assemble

demo: dist ## Start a local three-node cluster, deploy a stack, and kill a node (SIMULATED=1 simulates the containers even as root)
	@$(JDK) && $(DEMO) up target/dist/skep $(if $(SIMULATED),--simulated)

demo-down: ## Stop the demo cluster and remove its files
	@$(JDK) && if [ -d testbed/target/classes ]; then $(DEMO) down; fi

format: ## Format the source code
	@$(JDK) && $(MVN) $(MVN_FLAGS) -q spotless:apply

clean: ## Remove the build output
	@$(JDK) && $(MVN) $(MVN_FLAGS) -q clean && rm -rf target
