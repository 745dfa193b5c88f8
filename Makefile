# `make` sets up what is missing: a JDK, .venv with what users need, and the jars. The other targets do that first, then
# their own work; those that need the developers' tools add them to .venv.

# The first of these that is Python 3.11 or newer; PYTHON=… on the command line chooses another.
PYTHON ?= $(shell for name in python3 python3.14 python3.13 python3.12 python3.11; do \
	"$$name" -c 'import sys; sys.exit(sys.version_info < (3, 11))' 2>/dev/null && echo "$$name" && break; done)
BIN := .venv/bin
# The versions to install. With `CONSTRAINTS=`, a new .venv gets the newest that pyproject.toml allows.
CONSTRAINTS ?= constraints.txt
# Older releases of pip apply the first variable to the tools that build a package too; newer ones need the second.
PIP_INSTALL := $(if $(CONSTRAINTS),PIP_CONSTRAINT=$(CONSTRAINTS) PIP_BUILD_CONSTRAINT=$(CONSTRAINTS)) \
	$(BIN)/python -m pip --disable-pip-version-check install
# No daemon stays behind. The script fetches Gradle if the PATH has none that is new enough.
GRADLE := $(BIN)/python java/gradle.py --no-daemon --quiet --console=plain
PYTEST_ARGS ?=
CHOSEN_FILES := $(filter tests tests/% ./tests/% $(CURDIR)/%,$(PYTEST_ARGS))
CHOSEN_TESTS := $(CHOSEN_FILES)$(filter -k% -m% --lf --last-failed,$(PYTEST_ARGS))
# One more than there are processors: a test often waits for something.
TEST_WORKERS ?= $(shell expr $$(getconf _NPROCESSORS_ONLN) + 1)
SOCKET_TESTS := $(addprefix tests/provider/, \
	connection/test_login.py \
	connection/test_multi_provider.py \
	connection/test_cluster_homes.py::test_identifiers_name_homes_in_the_environment \
	connection/test_system_login.py::test_environment_logs_in_and_explicit_login_is_unavailable \
	keystore/test_entries.py::test_changes_by_others_are_visible_at_once \
	test_additions.py::test_use_is_sent_once_and_a_refusal_each_time \
	test_additions.py::test_approvals_are_recorded_and_refused \
	test_additions.py::test_strict_mode_applies_to_a_provider_with_a_server \
	test_additions.py::test_mistyped_strictness_is_refused \
	test_additions.py::test_availability_check_is_on_unless_the_program_switches_it_off)
JDK_TESTS := tests/jvm tests/locate tests/examples tests/provider tests/tools tests/contract tests/store
C_SOURCES := $(wildcard bridge/pkcs11/*/*.[ch] bridge/pkcs11/native/*/*.[ch] tests/*/programs/*.[ch] tests/client/*.c tests/facts/*/*.[ch] examples/pkcs11/c/*.c)
# The engine's checks of keys, users and quorums.
MUTATE ?= $(patsubst %,bridge/engine/model/%.py,objects passwords quorum templates users) \
	$(patsubst %,bridge/engine/operations/%.py,approvals availability changes context crypto deletion doors generation \
		importing lockout login masking new_keys quorum search sharing usage users wrapping)
MUTANT_TESTS ?= tests/engine tests/matrix tests/cluster/test_availability_at_use.py tests/cluster/test_session.py
# The files of tests/benchmarks but those that need moto, Podman or an earlier release.
BENCH ?= provider pkcs11 client_tree heavy_work counters slow_inputs xks growth further_tests twin first_test
ENGINE ?= docker
WYCHEPROOF_DIR ?= tests/vectors/wycheproof

# What `make lint` checks: all, or the files that the hook of a commit names.
CHANGED ?= all
CHANGED_PYTHON := $(if $(filter all,$(CHANGED)),.,$(filter %.py,$(CHANGED)))
CHANGED_C := $(if $(filter all,$(CHANGED)),$(C_SOURCES),$(filter $(C_SOURCES),$(CHANGED)))
CHANGED_PAGES_OR_TESTS := $(filter all %.md tests/%.py,$(CHANGED))
CHANGED_JAVA := $(filter all %.java %.gradle,$(CHANGED))

# A run of the tests starts Python hundreds of times; each start would compile the package and the tests anew.
export PYTHONDONTWRITEBYTECODE :=

.PHONY: ready tools demo test test-all test-programs test-builds coverage soak mutants wycheproof bench repository \
	packages image lint format update-locks clean

ready: .venv/.ready
	@$(BIN)/python java/build_jar.py

tools: .venv/.tools

demo: ready
	@$(BIN)/hsmbridge demo

# The tests that take longest begin first, as tests/conftest.py sorts them, and not those of the files with most tests.
# Those of the provider that see logins, clusters and approvals also run through a daemon. That every operation
# gets there, tests/server shows. They take little time, and a third worker would only start one more JVM and daemon.
# `make soak` runs all of the provider's tests so.
# If PYTEST_ARGS names files or folders, these run once. pytest ends with 5 if the other arguments choose none.
# The whole suite runs last, so that its closing line, which says what the skipped tests need, ends the output.
test: .venv/.tools ready
ifeq ($(CHOSEN_TESTS),)
	@echo "Running the JUnit tests"
	@$(GRADLE) test
endif
ifeq ($(CHOSEN_FILES),)
	@$(BIN)/pytest -m "not soak" -n 2 --dist loadfile --no-loadscope-reorder --transport socket $(PYTEST_ARGS) $(SOCKET_TESTS) \
		|| { status=$$?; test $$status -eq 5 && test -n "$$PYTEST_ARGS" || exit $$status; }
endif
	@$(BIN)/pytest -m "not soak" -n $(TEST_WORKERS) --dist loadfile --no-loadscope-reorder $(PYTEST_ARGS)

soak: .venv/.tools ready
	@$(BIN)/pytest -m soak $(PYTEST_ARGS)
	@$(BIN)/pytest -m "not soak" -n $(TEST_WORKERS) --dist loadfile --every-jdk $(JDK_TESTS)
	@$(BIN)/pytest -m "not soak" -n $(TEST_WORKERS) --dist loadfile --transport socket tests/provider

# Not the tests with random input: they would spend their time on shrinking each failure.
mutants: .venv/.tools ready
	@$(BIN)/pytest -q -p mutation.plugin --tb=no -o tmp_path_retention_policy=none -m "not soak and not hypothesis" \
		-k "not like_the_model" $(addprefix --mutate=,$(MUTATE)) $(MUTANT_TESTS)

wycheproof: ready
	@$(BIN)/python tests/wycheproof/run.py "$(WYCHEPROOF_DIR)"

# A missed limit does not stop the other benchmarks.
bench: .venv/.tools ready
	@failed=; for name in $(BENCH); do \
		printf '\n== %s\n' $$name; \
		PATH="$(CURDIR)/$(BIN):$$PATH" PYTHONPATH=tests python -P -m benchmarks.$$name $(BENCH_ARGS) \
			|| failed="$$failed $$name"; \
	done; \
	test -z "$$failed" || { echo "These failed or missed a limit:$$failed" >&2; exit 1; }

# A Maven repository in dist/maven, with the runtime of this machine alone.
repository: .venv/.gradle
	@echo "Building the jars and the runtime; the first time, this downloads and compiles for some minutes"
	@$(GRADLE) publish -Pplatforms=this
	@echo "The Maven repository is file://$(CURDIR)/dist/maven"

# All that can be published, in dist/.
packages:
	@PYTHON="$(PYTHON)" .ci/packages

# Podman keeps the health check only in the format of Docker.
image:
	@BUILDAH_FORMAT=docker $(ENGINE) build --file Containerfile --tag hsmbridge .

lint: .venv/.tools
	@$(if $(CHANGED_PYTHON),$(BIN)/ruff format --quiet --check $(CHANGED_PYTHON),:) \
		&& $(if $(CHANGED_C),$(BIN)/clang-format --dry-run --Werror $(CHANGED_C),:) \
		|| { echo "not formatted: run 'make format'" >&2; exit 1; }
ifneq ($(CHANGED_PYTHON),)
	@$(BIN)/ruff check --quiet $(CHANGED_PYTHON)
	@$(BIN)/mypy --no-error-summary
endif
ifneq ($(CHANGED_PAGES_OR_TESTS),)
	@$(BIN)/pytest --quiet --noconftest -p no:cacheprovider tests/lint/*.py
endif
ifneq ($(CHANGED_JAVA),)
	@$(GRADLE) lint -Pstrict
endif
ifneq ($(CHANGED_C),)
	@$(BIN)/python bridge/pkcs11/build.py --strict
endif

format: .venv/.tools
	@$(BIN)/ruff format --quiet .
	@$(BIN)/clang-format -i $(C_SOURCES)
	@$(GRADLE) format
	@$(BIN)/ruff check --quiet --fix .

# Unlike pip, uv finds the versions for all platforms and Pythons at once.
update-locks:
	@"$(PYTHON)" -m venv build/uv
	@build/uv/bin/python -m pip --disable-pip-version-check install --quiet 'uv>=0.13,<1'
	@build/uv/bin/uv pip compile --quiet --upgrade --universal --python-version 3.11 --all-extras --group constraints \
		--no-annotate --custom-compile-command "make update-locks" --output-file constraints.txt pyproject.toml

clean:
	@rm -rf .venv build dist .gradle java/*/build bridge/jvm/hsmbridge.jar bridge/speed/speed.jar .hypothesis .mypy_cache .pytest_cache .ruff_cache
	@find bridge java tests -name __pycache__ -type d -prune -exec rm -rf {} +

# Both files are gone while pip works, so that after an interruption .venv is made anew.
.venv/.ready: pyproject.toml $(CONSTRAINTS)
	@test -n "$(PYTHON)" || { echo "hsmbridge needs Python 3.11 or newer: install it, or say PYTHON=/path/to/python3" >&2; exit 1; }
	@sh java/prerequisites.sh "$(PYTHON)" $(PURPOSE)
	@test -e $@ || { echo "Making .venv with $(PYTHON)"; rm -rf .venv; "$(PYTHON)" -m venv .venv; } || { rm -rf .venv; exit 1; }
	@echo "Installing hsmbridge and what it needs into .venv"
	@rm -f $@ .venv/.tools
	@$(PIP_INSTALL) -e .
	@touch $@

# Enough to fetch Gradle, so that a Java team needs neither the developers' tools nor a C compiler.
.venv/.gradle: .venv/.ready
	@$(PIP_INSTALL) --quiet -e '.[gradle]'
	@touch $@

# The tests need more than users do. A target's variables are its prerequisites' too, so that all is installed at once.
.venv/.tools: PURPOSE := tests
.venv/.tools: .venv/.ready
	@sh java/prerequisites.sh $(BIN)/python $(PURPOSE)
	@echo "Adding the developers' tools to .venv"
	@rm -f $< $@
	@$(PIP_INSTALL) -e '.[dev]'
	@touch $< $@ .venv/.gradle
