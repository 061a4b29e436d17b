SITE        := test/tools/site
SITE_TOOLS  := build/site-tools
SITE_PYTHON := $(abspath $(SITE_TOOLS))/bin/python -B
SITE_PIP    := $(SITE_PYTHON) -m pip install --quiet --disable-pip-version-check

.PHONY: site site-test

# The variable hides a notice: Material for MkDocs gets fixes until May 2027. Its successor is Zensical.
site: $(SITE_TOOLS)/installed ## the manual with a sidebar and search, in build/site; fails on a broken link
	NO_MKDOCS_2_WARNING=1 $(SITE_PYTHON) -m mkdocs build --config-file $(SITE)/mkdocs.yml
	@echo "Open $(abspath build/site/index.html)"

site-test: $(SITE_TOOLS)/installed ## lint, type-check and test the code that builds the site
	$(SITE_PIP) --no-compile --constraint clients/python/requirements-dev.txt ruff mypy types-Pygments==2.21.0.20261216
	$(SITE_PYTHON) -m ruff check --no-cache $(SITE)
	$(SITE_PYTHON) -m ruff format --no-cache --diff $(SITE)
	$(SITE_PYTHON) -m mypy --strict --cache-dir $(SITE_TOOLS)/mypy $(SITE)
	$(SITE_PYTHON) -m unittest discover -s $(SITE)

$(SITE_TOOLS)/installed: $(SITE)/requirements.txt $(SITE)/package.json
	python3 -m venv --clear $(SITE_TOOLS)
	$(SITE_PIP) --requirement $(SITE)/requirements.txt
	cp $(SITE)/package.json $(SITE_TOOLS)
	npm install --prefix $(SITE_TOOLS) --ignore-scripts --no-audit --no-fund --no-update-notifier
	touch $@
