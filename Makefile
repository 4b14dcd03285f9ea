# Entry point for all development tasks. `make` lists the targets with a ## comment, and `make help-all` also those with ###.
SHELL := /bin/bash
.DEFAULT_GOAL := help

SEEDS ?= 200
FROM ?= 0
# Each feature simulation runs 5% of the seeds, unless TEST selects it.
FEATURE_SEEDS ?= $(if $(TEST),$(SEEDS),$(shell echo $$(( ($(SEEDS) + 19) / 20 ))))
SEED ?= $$RANDOM$$RANDOM
MINUTES ?= 10
MVN ?= mvn
MVN_FLAGS ?= --batch-mode
# Options of the test JVMs, such as -Dskep.testbed.engines=newest.
TEST_FLAGS ?=

# Evaluated once per recipe that builds, so that `make help` works without a JDK.
JDK = .mvn/ensure-tools $(firstword $(MVN)) && export JAVA_HOME="$$(.mvn/find-jdk)"
MAVEN = $(JDK) && $(MVN) $(MVN_FLAGS)
JAVA = "$$JAVA_HOME/bin/java"
# Runs a command of the test runner, as in $(call tests,check).
tests = $(JDK) && $(JAVA) -XX:TieredStopAtLevel=1 -XX:+UseSerialGC testing/runner/src/main/java/dev/skep/runner/TestRunner.java \
  $(1) '--maven=$(MVN) $(MVN_FLAGS)' --jvms=$(JVMS) $(TEST_FLAGS)
SELECT = $(call tests,select) --timeout=600

DEMO = $(JAVA) -cp testing/testbed/target/classes dev.skep.testbed.demo.Demo
CHAOS = $(JAVA) @testing/jvm.options -cp "testing/e2e/target/test-classes:$$(cat testing/e2e/target/test.classpath)" \
  dev.skep.server.e2e.chaos.Chaos

# With 500 or more seeds, the C2 compiler and a large young generation pay off. On two CPUs, JIT
# compilation competes with the simulation, so these options limit inlining.
LONG_SIMULATION = -XX:TieredStopAtLevel=4 -Xmn200m -XX:MaxInlineLevel=7 -XX:FreqInlineSize=120 -XX:InlineSmallCode=700 \
  -XX:LoopUnrollLimit=0 -XX:-PartialPeelLoop

.PHONY: help help-all check test test-one lint format e2e soak simulate bench dist demo clean build chaos mutations fuzz \
  selection coverage golden test-engine test-corpus test-arm64 lint-selection lint-javascript lint-workflows packages demo-down require-root

list = awk -F':.* \#\#$(1) ' '/^[a-z0-9%-]+:.* \#\#$(1) / { printf "  %-25s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

help:
	@$(call list,)
	@printf '\nRun `make help-all` for the other targets.\n'

help-all:
	@$(call list,#?)

check: ## Compile, check the formatting of, and test what your change can affect (BASE=REVISION compares with a commit)
	@$(call tests,check) '--base=$(BASE)'

test: ## Run all tests that need no root: unit tests, simulations, and a three-manager cluster
	@$(call tests,test)

test-one: ## Run some test classes or methods (TEST=RestartControllerTest, TEST='NetworksIT#*Dns*')
	@[ -n '$(TEST)' ] || { echo 'specify a test, as in: make test-one TEST=RestartControllerTest' >&2; exit 2; }
	@$(call tests,select) '--tests=$(TEST)' --timeout=120

lint: lint-javascript ## Check the formatting, and run Error Prone, NullAway, and ESLint
	@$(MAVEN) -q -T 1C -Plint test-compile

format: ## Format the source code
	@$(MAVEN) -q spotless:apply

e2e: require-root ## Run the core of the integration tests, this commit's share of the others, and a chaos round (needs root)
	@$(call tests,rotation) --share=$(SHARE) '-Dskep.dist.output=$(abspath target/dist)' \
	  '--chaos=$(CHAOS) target/dist/skep scripted 0 target'

soak: require-root ## Run the long tests that have not passed at this commit (GROUP=store, simulation, hosts, data, or release; needs root)
	@MAKE='$(MAKE)' testing/soak run $(SOAK_PARTS)

simulate: ## Run the simulations (SEEDS=200 FROM=0; TEST=NAME selects one; SEEDS=1 prints traces)
	@$(SELECT) '--tests=$(or $(TEST),*SimulationTest)' --jvms=1 $(if $(shell [ $(SEEDS) -lt 500 ] || echo long),$(LONG_SIMULATION)) \
	  -Dskep.sim.seeds=$(SEEDS) -Dskep.sim.feature.seeds=$(FEATURE_SEEDS) -Dskep.sim.from=$(FROM)

bench: dist ## Run the benchmarks and report regressions (ONLY=store,scale selects suites; BASE=DIR compares builds; RECORD=1 updates the baseline)
	@$(JDK) && testing/bench/run

dist: build ## Build the distribution in target/dist as a directory and a tarball, with a bundled Java runtime
	@$(JDK) && packaging/assemble && packaging/assemble-cli

demo: dist ## Start a local three-node cluster, deploy a stack, and kill a node (SIMULATED=1 simulates the containers even as root)
	@$(JDK) && $(DEMO) up target/dist/skep $(if $(SIMULATED),--simulated)

clean: ## Remove the build output
	@$(MAVEN) -q clean && rm -rf target

build: ### Compile and package all modules without running tests
	@$(MAVEN) -q -T 1C -DskipTests package

lint-selection: lint-javascript ### Run the linters as CI does: on the recently changed Java files and this commit's share of the others
	@$(call tests,lint) --share=$(SHARE)

selection: ### Print the integration tests that `make e2e` and CI run for this commit (SHARE=N selects another share)
	@$(call tests,rotation) --share=$(SHARE) --list=true

chaos: require-root $(if $(DIST),build,dist) ### Run all features together under random faults (MINUTES=10; SEED=N repeats a schedule; FAVOR=a,b favors faults, transfer, standby, routes, or disaster; DIST=DIR tests another build)
	@$(JDK) && $(CHAOS) '$(or $(DIST),target/dist/skep)' "$(SEED)" '$(MINUTES)' target '$(FAVOR)'

mutations: ### Check that the simulation detects each injected bug (BUGS=a,b selects bugs)
	@$(SELECT) --tests=PlantedBugsTest -Dskep.mutations.bugs=$(BUGS)

fuzz: MVN_FLAGS += -Pfuzz
fuzz: ### Fuzz each decoder of untrusted input with Jazzer (FUZZ_SECONDS=90 per decoder; TEST=NAME selects one)
	@$(SELECT) '--tests=$(or $(TEST),*FuzzTest)' --jvms=1 -Dskep.fuzz.seconds=$(or $(FUZZ_SECONDS),90)

coverage: ### Run the tests of `make test` with JaCoCo, print each module's coverage, and write reports to */target/site/jacoco
	@rm -f target/jacoco.exec */target/site/jacoco/jacoco.csv
	@$(MAVEN) -q --non-recursive -Pcoverage initialize
	@$(call tests,test) '-javaagent:$(CURDIR)/target/org.jacoco.agent-runtime.jar=destfile=$(CURDIR)/target/jacoco.exec,includes=dev.skep.*'
	@$(MAVEN) -q -Pcoverage jacoco:report
	@for report in */target/site/jacoco/jacoco.csv; do awk -F, -v module="$${report%%/*}" \
	  'NR > 1 { branches += $$6 + $$7; taken += $$7; lines += $$8 + $$9; run += $$9 } \
	   END { printf "%-14s %5.1f%% of lines, %5.1f%% of branches\n", module, 100 * run / lines, branches ? 100 * taken / branches : 100 }' \
	  "$$report"; done

golden: ### Rewrite the schema listing and golden data of the current, unreleased feature level
	@$(SELECT) --tests=StoredSchemaTest -Dskep.golden.write=true
	@$(SELECT) --tests=GoldenDataIT -Dskep.golden.write=true

test-engine: ### Run the tests that need one Docker Engine on your own engine, with Testcontainers (needs no root)
	@$(SELECT) --tests=DockerRuntimeIT,EngineProxyIT --jvms=1

test-corpus: ### Compare skep with Docker on third-party stack files (CORPUS=directory)
	@[ -d '$(CORPUS)' ] || { echo 'specify the corpus directory, as in: make test-corpus CORPUS=DIR' >&2; exit 2; }
	@$(SELECT) '--tests=manifests/*Test' --tags=corpus '-Dskep.corpus=$(abspath $(CORPUS))'

test-arm64: require-root build ### Build arm64 packages in target/arm64 on another architecture, and test them under emulation
	@$(MAVEN) -q cyclonedx:makeAggregateBom && testing/package/arm64

lint-javascript: ### Run ESLint on the dashboard and its tests
	@.mvn/ensure-tools $(firstword $(MVN)) && mkdir -p server/target/eslint && cp server/src/test/npm/* server/target/eslint
	@cd server/target/eslint && npm ci --ignore-scripts --prefer-offline --no-audit --no-fund --loglevel=error > /dev/null
	@server/target/eslint/node_modules/.bin/eslint --config server/target/eslint/eslint.config.mjs --max-warnings 0 \
	  server/src/main/resources server/src/test/javascript packaging

lint-workflows: ### Check the GitHub workflows (needs actionlint)
	actionlint .github/workflows/*.yml examples/*/.github/workflows/*.yml

packages: dist ### Build the release files for this machine's architecture in target/release, and an apt repository in target/apt (SIGNING_KEY=FILE)
	@$(MAVEN) -q cyclonedx:makeAggregateBom && packaging/package && packaging/repository target/apt target/release/*.deb

demo-down: ### Stop the demo cluster and remove its files
	@$(JDK) && if [ -d testing/testbed/target/classes ]; then $(DEMO) down; fi

require-root:
	@[ "$$(id -u)" = 0 ] || { echo 'these tests create network namespaces and mounts: run make as root' >&2; exit 2; }

include testing/soak.mk
