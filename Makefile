# `make` sets up what is missing: a JDK, .venv with what users need, and the jars. The other targets do that first, then
# their own work; those that need the developers' tools add them to .venv.

# The first of these that is Python 3.14 or newer; PYTHON=… on the command line chooses another.
PYTHON ?= $(shell for name in python3 python3.15 python3.14; do \
	"$$name" -c 'import sys; sys.exit(sys.version_info < (3, 14))' 2>/dev/null && echo "$$name" && break; done)
BIN := .venv/bin
# The versions to install. With `CONSTRAINTS=`, a new .venv gets the newest that pyproject.toml allows.
CONSTRAINTS ?= constraints.txt
# Older releases of pip apply the first variable to the tools that build a package too; newer ones need the second.
PIP_INSTALL := $(if $(CONSTRAINTS),PIP_CONSTRAINT=$(CONSTRAINTS) PIP_BUILD_CONSTRAINT=$(CONSTRAINTS)) \
	$(BIN)/python -m pip --disable-pip-version-check install
# No daemon stays behind. The script fetches Gradle if the PATH has none that is new enough.
GRADLE := $(BIN)/python java/gradle.py --no-daemon --quiet --console=plain
PYTEST_ARGS ?=
# A path behind these two options is no choice.
JOINED_ARGS := $(subst --ignore ,--ignore=,$(subst --deselect ,--deselect=,$(strip $(PYTEST_ARGS))))
CHOSEN_TESTS := $(filter tests tests/% ./tests ./tests/% $(CURDIR)/% -k% -m% --lf --last-failed,$(JOINED_ARGS))
# One more than there are processors: a test often waits for something.
TEST_WORKERS ?= $(shell expr $$(getconf _NPROCESSORS_ONLN) + 1)
# tests/support/suites.py groups and sorts the tests for the workers.
PYTEST = $(BIN)/pytest -n $(TEST_WORKERS) --dist loadgroup --no-loadscope-reorder --durations=10
JDK_TESTS := tests/jvm tests/locate tests/examples tests/provider tests/tools tests/contract tests/store
C_SOURCES := $(wildcard bridge/pkcs11/*/*.[ch] bridge/pkcs11/native/*/*.[ch] tests/*/programs/*.[ch] tests/client/*.c tests/facts/*/*.[ch] examples/pkcs11/c/*.c)
# The engine's checks of keys, users and quorums.
MUTATE ?= $(patsubst %,bridge/engine/model/%.py,objects passwords quorum templates users) \
	$(patsubst %,bridge/engine/operations/%.py,approvals availability changes context crypto deletion doors generation \
		importing lockout login masking new_keys quorum search sharing usage users wrapping)
MUTANT_TESTS ?= tests/engine tests/matrix tests/cluster/test_availability_at_use.py tests/cluster/test_session.py
# Names from tests/benchmarks/limits.py; by default, all that have limits and need no root.
BENCH ?=
ENGINE ?= docker
WYCHEPROOF_DIR ?= tests/vectors/wycheproof

# What `make lint` checks: all, or the files that the hook of a commit names.
CHANGED ?= all
CHANGED_PYTHON := $(if $(filter all,$(CHANGED)),.,$(filter %.py,$(CHANGED)))
CHANGED_C := $(if $(filter all,$(CHANGED)),$(C_SOURCES),$(filter $(C_SOURCES),$(CHANGED)))
CHANGED_PAGES_OR_PYTHON := $(filter all %.md %.py,$(CHANGED))
CHANGED_JAVA := $(filter all %.java %.gradle,$(CHANGED))
# This finds each call that Windows lacks. The client tree does not run there.
MYPY_FOR_WINDOWS := --platform win32 --cache-dir .mypy_cache/win32 --follow-imports silent \
	--exclude '^bridge/(cli/)?client/' bridge

# A run of the tests starts Python hundreds of times; each start would compile the package and the tests anew.
export PYTHONDONTWRITEBYTECODE :=

.PHONY: ready tools demo test test-all test-programs test-builds test-junit test-socket test-other-jdk coverage \
	soak mutants wycheproof bench profile repository packages check-packages image lint format update-locks clean

ready: .venv/.ready
	@$(BIN)/python java/build_jar.py

tools: .venv/.tools

demo: ready
	@$(BIN)/hsmbridge demo

# If PYTEST_ARGS chooses tests, it chooses from all suites.
test: .venv/.tools ready
	@$(PYTEST) $(if $(CHOSEN_TESTS),,-m quick) $(PYTEST_ARGS)

# The large run comes last, so that its closing line, which says what the skipped tests need, ends the output.
test-all: .venv/.tools ready $(if $(CHOSEN_TESTS),,test-junit test-socket test-other-jdk)
	@$(PYTEST) -m "not soak" $(PYTEST_ARGS)

# With `test` and `test-other-jdk`, the next two run the same tests as `test-all`.
test-programs: .venv/.tools ready $(if $(CHOSEN_TESTS),,test-socket)
	@$(PYTEST) -m "not (quick or builds or soak)" $(PYTEST_ARGS)

test-builds: .venv/.tools ready $(if $(CHOSEN_TESTS),,test-junit)
	@$(PYTEST) -n 0 -m "builds and not soak" $(PYTEST_ARGS)

test-junit: .venv/.tools
	@echo "Running the JUnit tests"
	@$(GRADLE) test

# tests/server shows that every operation gets through a daemon. A third worker would only start one more JVM.
test-socket: .venv/.tools ready
	@$(PYTEST) -n 2 -m "both_transports and not soak" --transport socket $(PYTEST_ARGS) tests/provider

# A process can host only one JVM, so this is a run of its own. tests/support/jdk_choice.py chooses the tests.
test-other-jdk: .venv/.tools ready
	@jdk=$$(PYTHONPATH=tests $(BIN)/python -P -m support.jdk_choice) || exit; \
	test -n "$$jdk" || { echo "This machine has only one JDK, so no test runs again on another."; \
		exit $(if $(filter --no-skips,$(PYTEST_ARGS)),1,0); }; \
	echo "Testing with $$jdk"; \
	JAVA_HOME="$$jdk" PATH="$$jdk/bin:$$PATH" $(PYTEST) -m "not soak" --other-jdk $(PYTEST_ARGS)

coverage: .venv/.tools ready
	@rm -rf build/coverage
	@$(BIN)/coverage run $(PYTEST) $(if $(CHOSEN_TESTS),,-m quick) $(PYTEST_ARGS)
	@$(BIN)/coverage combine --quiet
	@$(BIN)/coverage report
	@$(BIN)/coverage html

soak: .venv/.tools ready
	@$(BIN)/pytest -m soak $(PYTEST_ARGS)
	@$(PYTEST) -m "not soak" --every-jdk $(JDK_TESTS)
	@$(PYTEST) -m "not soak" --transport socket tests/provider

# Not the tests with random input: they would spend their time on shrinking each failure.
mutants: .venv/.tools ready
	@$(BIN)/pytest -q -p mutation.plugin --tb=no -o tmp_path_retention_policy=none -m "not soak and not hypothesis" \
		-k "not like_the_model" $(addprefix --mutate=,$(MUTATE)) $(MUTANT_TESTS)

wycheproof: ready
	@$(BIN)/python tests/wycheproof/run.py "$(WYCHEPROOF_DIR)"

bench: .venv/.tools ready
	@PYTHONPATH=tests:java/runtime $(BIN)/python -P -m benchmarks $(addprefix --benchmark=,$(BENCH)) $(BENCH_ARGS)

profile: .venv/.tools ready
	@PYTHONPATH=tests:java/runtime $(BIN)/python -P -m benchmarks.profile_command $(PROFILE_ARGS)

# A Maven repository in dist/maven, with the runtime of this machine, or those of PLATFORMS: all, or a list.
repository: .venv/.ready
	@echo "Building the jars and the runtime; the first time, this downloads and compiles for some minutes"
	@$(GRADLE) publish -Pplatforms=$(or $(PLATFORMS),this)
	@echo "The Maven repository is file://$(CURDIR)/dist/maven"

# All that can be published, in dist/.
packages:
	@PYTHON="$(PYTHON)" .ci/packages

# A dry run of publishing what `make packages` has built.
check-packages:
	@PYTHON="$(PYTHON)" .ci/check-packages
	@.ci/central-bundle --throw-away-key dist/maven build/central-bundle.zip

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
	@$(BIN)/mypy --no-error-summary $(MYPY_FOR_WINDOWS)
endif
ifneq ($(CHANGED_PAGES_OR_PYTHON),)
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
update-locks: COMPILE := build/uv/bin/uv pip compile --quiet --upgrade --universal --python-version 3.14 --no-annotate \
	--custom-compile-command "make update-locks"
update-locks:
	@"$(PYTHON)" -m venv build/uv
	@build/uv/bin/python -m pip --disable-pip-version-check install --quiet 'uv>=0.13,<1'
	@$(COMPILE) --all-extras --group constraints --output-file constraints.txt pyproject.toml
	@$(COMPILE) --group builder --generate-hashes --output-file java/runtime/locks/builder.txt
	@build/uv/bin/python -m pip --disable-pip-version-check install --quiet --requirement java/runtime/locks/builder.txt
	@PYTHONPATH=java/runtime build/uv/bin/python -m runtime_builder.update_locks

clean:
	@rm -rf .venv build dist .gradle java/*/build bridge/jvm/*.jar bridge/speed/speed.jar .hypothesis .mypy_cache .pytest_cache .ruff_cache
	@find bridge java tests -name __pycache__ -type d -prune -exec rm -rf {} +

# Both files are gone while pip works, so that after an interruption .venv is made anew.
.venv/.ready: pyproject.toml $(CONSTRAINTS)
	@test -n "$(PYTHON)" || { echo "hsmbridge needs Python 3.14 or newer: install it, or say PYTHON=/path/to/python3" >&2; exit 1; }
	@sh java/prerequisites.sh "$(PYTHON)" $(PURPOSE)
	@test -e $@ || { echo "Making .venv with $(PYTHON)"; rm -rf .venv; "$(PYTHON)" -m venv .venv; } || { rm -rf .venv; exit 1; }
	@echo "Installing hsmbridge and what it needs into .venv"
	@rm -f $@ .venv/.tools
	@$(PIP_INSTALL) -e .
	@touch $@

# The tests need more than users do. A target's variables are its prerequisites' too, so that all is installed at once.
.venv/.tools: PURPOSE := tests
.venv/.tools: .venv/.ready
	@sh java/prerequisites.sh $(BIN)/python $(PURPOSE)
	@echo "Adding the developers' tools to .venv"
	@rm -f $< $@
	@$(PIP_INSTALL) -e '.[dev]'
	@touch $< $@
