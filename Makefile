# Every target needs only Python 3.11+ (with venv) and the package registry; `make` alone lists them.

VENV := .venv
BIN := $(VENV)/bin
LOCK_VENV := .venv-lock
HA_VENV := .venv-ha
PIP_TOOLS := pip-tools==7.6.2

# The first of these that is new enough and can make a virtual environment is used; `make setup PYTHON=...` names another.
PYTHON ?=
PYTHONS := $(or $(PYTHON),python3.13 python3.12 python3.11 python3)
define make_venv
@for python in $(PYTHONS); do \
	if $$python -c 'import ensurepip, sys, venv; sys.exit(sys.version_info < (3, 11))' >/dev/null 2>&1; then \
		echo "$$($$python --version) makes $(1)"; \
		exec $$python -m venv --clear $(1); \
	fi; \
done; \
echo "No Python 3.11 or newer with venv among: $(PYTHONS)." >&2; \
echo "Install one (Debian, Ubuntu: apt-get install python3 python3-venv) or name it: make setup PYTHON=/path/to/python3" >&2; \
exit 1
endef
PIP_INSTALL := -m pip --disable-pip-version-check install
# The locks are complete, so pip resolves nothing. Python compiles each module on first use, which is much faster than
# compiling every module at install time, but only if it may keep the bytecode.
INSTALL_LOCK := $(PIP_INSTALL) --require-hashes --no-deps --no-compile
unexport PYTHONDONTWRITEBYTECODE

RUNTIME := $(VENV)/.runtime
DEV := $(VENV)/.dev
PYTEST := $(BIN)/python -m pytest -n auto --dist worksteal

.DEFAULT_GOAL := help
.DELETE_ON_ERROR:

.PHONY: help
help:  ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-16s %s\n", $$1, $$2 }' Makefile

.PHONY: setup
setup: $(VENV)/.compiled  ## Install Relay and the development tools into .venv
	@:

$(BIN)/python:
	$(call make_venv,$(VENV))

# setuptools builds the editable install. The development lock pins it.
$(RUNTIME): requirements.lock pyproject.toml | $(BIN)/python
	@echo "Installing Relay and its dependencies into $(VENV)"
	@sed -n '/^setuptools==/,/[^\\]$$/p' requirements-dev.lock > $(VENV)/build.lock
	@$(BIN)/python $(INSTALL_LOCK) -r requirements.lock -r $(VENV)/build.lock
	@$(BIN)/python $(PIP_INSTALL) --quiet --no-deps --no-build-isolation --editable .
	@touch $@

$(DEV): requirements-dev.lock $(RUNTIME)
	@echo "Installing the development tools into $(VENV)"
	@$(BIN)/python $(INSTALL_LOCK) --quiet -r requirements-dev.lock
	@touch $@

$(VENV)/.compiled: $(DEV)
	@echo "Compiling bytecode"
	@$(BIN)/python -m compileall -q -j 0 src $(VENV)/lib
	@touch $@

.PHONY: run
run: $(RUNTIME)  ## Start Relay on this machine, send a first event and show its receipt
	$(BIN)/relay up --dev --demo

.PHONY: test-tools
test-tools: .tools/debian .tools/npm  ## Download the programs that the tests need (Chromium, Prometheus and others)

.tools/npm .tools/wheels: | $(DEV)
.tools/%: scripts/install_test_tools.py | $(BIN)/python
	@$(BIN)/python -m scripts.install_test_tools $*

FAST_TESTS := $(addprefix tests/,domain settings transports web gateway)

.PHONY: test-fast
test-fast: $(DEV)  ## Run the quickest tests (about a minute)
	@$(PYTEST) -m "not slow" $(FAST_TESTS)

# domain-coverage runs tests/domain, so the main run leaves that directory out.
.PHONY: test
test:  ## Run every check and all tests except the slow ones (under 10 minutes)
	@$(MAKE) --no-print-directory -j 3 test-tools check domain-coverage
	@$(PYTEST) -m "not slow" --ignore tests/domain

.PHONY: test-full
test-full: test .tools/wheels  ## Run `make test`, then the long drills, soaks and repeated failovers
	@$(PYTEST) -m slow

.PHONY: record-release
record-release: $(DEV)  ## Record this version's interface and a sample database in tests/released
	@$(BIN)/python -m scripts.record_release

.PHONY: failover
failover: setup  ## lose twenty primaries under load, and nothing that was accepted
	@RELAY_FAILOVER_ROUNDS=20 $(BIN)/python -m pytest -q --timeout 1800 tests/system/test_quorum_machines_lost.py

.PHONY: fleet
fleet: setup  ## start, stop, kill and halt processes of a fleet at random for some minutes; RELAY_FLEET_SEED repeats one
	@RELAY_FLEET_ROUNDS=60 RELAY_FLEET_SEED=$${RELAY_FLEET_SEED:-$$(date +%s)} \
		$(BIN)/python -m pytest -q -s --timeout 1800 tests/system/test_fleet.py

# Patroni stays out of the locked environment of Relay, and has a lock of its own.
$(HA_VENV)/.installed: ops/patroni/requirements.lock
	$(call make_venv,$(HA_VENV))
	$(HA_VENV)/bin/python $(PIP_INSTALL) --quiet --require-hashes --no-deps -r ops/patroni/requirements.lock
	@touch $@

.PHONY: test-ha
test-ha: setup test-tools .tools/etcd $(HA_VENV)/.installed  ## kill ten leaders under Patroni and load; RELAY_HA_KILLS=2 is a shorter run
	@RELAY_TEST_HA=1 $(BIN)/python -m pytest -q -s --timeout 3600 tests/system/test_patroni.py tests/system/test_pgbouncer.py

.PHONY: domain-coverage
domain-coverage: $(DEV)  ## the domain's own tests must take each of its branches
	@$(BIN)/coverage run -m pytest -q tests/domain
	@$(BIN)/coverage report

.PHONY: check
check: lint format-check types contracts  ## format, lint, types and contracts, changing nothing

.PHONY: format
format: $(DEV)  ## put the source into its one format, and mend what can be mended by itself
	@$(BIN)/ruff check --fix-only --quiet .
	@$(BIN)/ruff format .

.PHONY: format-check
format-check: $(DEV)  ## fail if `make format` would change anything
	@$(BIN)/ruff format --check .

.PHONY: lint
lint: $(DEV)  ## ruff
	@$(BIN)/ruff check .

.PHONY: types
types: $(DEV)  ## Type-check src with mypy
	@$(BIN)/mypy

.PHONY: contracts
contracts: $(DEV)  ## import-linter: which room may import which
	@$(BIN)/lint-imports --no-logo

.PHONY: schema
schema: setup  ## write src/relay/store/schema.sql anew from the migrations
	@$(BIN)/python -m scripts.dump_schema

.PHONY: soak
soak: setup  ## many processes append, claim and record for a minute; a test does the same for a few seconds
	@RELAY_TEST_SOAK_SECONDS=60 $(BIN)/python -m pytest -q -s tests/store/test_soak.py

.PHONY: bench
bench: setup  ## drain a backlog and keep up with posts, beside two floors: rates, times, and what each delivery costs
	$(BIN)/relay loadtest bench

.PHONY: bench-check
bench-check: setup  ## fail if Relay takes more of its floors, of the log or of commits than the recorded baseline: three runs
	@$(BIN)/python -m benchmarks.guard

.PHONY: bench-baseline
bench-baseline: setup  ## record what bench-check compares with, on an idle machine
	@$(BIN)/python -m benchmarks.guard --write

.PHONY: bench-quorum
bench-quorum: setup  ## time until the 202 with two of three servers, beside one server's and the bare wait
	$(BIN)/relay loadtest quorum

.PHONY: bench-fairness
bench-fairness: setup  ## healthy endpoints alone, beside one that hangs with 10,000 owed, and beside a hundred dead ones
	$(BIN)/relay loadtest fairness

.PHONY: bench-fan-out
bench-fan-out: setup  ## acks of 1,000 endpoints that share a receipt, recorded by four processes, beside receipts of their own
	$(BIN)/relay loadtest fan-out

.PHONY: bench-horizon
bench-horizon: setup  ## drain a backlog before, beside and after a transaction that keeps an old snapshot for minutes
	@$(BIN)/python -m benchmarks.horizon

.PHONY: bench-flat
bench-flat: setup  ## what a delivery costs with much due, much behind, many endpoints, large payloads, TLS; ONLY=tls for one
	@$(BIN)/python -m benchmarks.flat $(foreach name,$(ONLY),--only $(name))

.PHONY: bench-console
bench-console: setup test-tools  ## what a page of the console takes with 1,000,000 deliveries stored, and what ten live pages cost the gateway
	@$(BIN)/python -m benchmarks.console

.PHONY: bench-retention
bench-retention: setup  ## ingest while days with a million attempts are dropped and a day of events is pruned
	@$(BIN)/python -m benchmarks.retention

.PHONY: bench-claims
bench-claims: setup  ## what a claim costs per row: a small queue beside 1,000,000 rows, half of them in a closed lane
	@$(BIN)/python -m benchmarks.claim_costs

.PHONY: bench-scale
bench-scale: setup  ## what an event costs the server, and what a gateway, a dispatcher and the server do among 1,000,000 endpoints
	@$(BIN)/python -m benchmarks.flow
	@$(BIN)/python -m benchmarks.heads
	@$(BIN)/python -m benchmarks.scale

.PHONY: screenshots
screenshots: setup test-tools  ## take docs/images anew: the console's pages in Chromium, on a Relay with real deliveries
	@$(BIN)/python -m scripts.screenshots

.PHONY: load-test
load-test: setup  ## measure one configuration after the other on a quiet machine, and write docs/load-test.md anew
	$(BIN)/relay loadtest sweep --output docs/load-test/sweep.json --force --page docs/load-test.md

.PHONY: simulate-claims
simulate-claims: setup  ## how many dispatchers one database feeds: a model with a seed, a table in seconds
	@$(BIN)/python -m benchmarks.claim_simulation

# The tool that locks stays out of the locked environment. Comments and options that name a registry are left out, so the
# lock works with whichever one pip is set up for. The two locks agree: the second is resolved under the first.
LOCK := CUSTOM_COMPILE_COMMAND="make lock" $(LOCK_VENV)/bin/pip-compile --quiet --generate-hashes --allow-unsafe \
	--strip-extras --no-emit-index-url --no-emit-trusted-host --no-emit-find-links --no-emit-options

.PHONY: lock
lock: $(LOCK_VENV)/bin/pip-compile  ## resolve what is asked for anew into the locks (UPGRADE=--upgrade takes newer versions)
	$(LOCK) $(UPGRADE) --output-file requirements.lock pyproject.toml
	$(LOCK) $(UPGRADE) --extra dev --constraint requirements.lock --output-file requirements-dev.lock pyproject.toml
	$(LOCK) $(UPGRADE) --output-file ops/patroni/requirements.lock ops/patroni/requirements.in

$(LOCK_VENV)/bin/pip-compile:
	$(call make_venv,$(LOCK_VENV))
	$(LOCK_VENV)/bin/python $(PIP_INSTALL) --quiet $(PIP_TOOLS)

.PHONY: clean
clean:  ## remove what these targets made, but no data
	rm -rf $(VENV) $(LOCK_VENV) $(HA_VENV) .tools build dist src/*.egg-info .mypy_cache .ruff_cache .pytest_cache .import_linter_cache \
		.hypothesis .coverage htmlcov
	find src tests benchmarks scripts -name __pycache__ -type d -prune -exec rm -rf {} +
