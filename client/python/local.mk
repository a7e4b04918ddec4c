# SPDX-License-Identifier: MPL-2.0
# The Python module; pip and the Debian package install it, not make.
EXTRA_DIST += client/python/pyproject.toml client/python/README.md client/python/dfs/py.typed \
	client/python/dfs/__init__.py client/python/dfs/client.py client/python/dfs/connection.py \
	client/python/dfs/file.py client/python/dfs/library.py client/python/dfs/operands.py client/python/dfs/spec.py \
	client/python/tests/conftest.py client/python/tests/test_abstract.py \
	client/python/tests/test_encryption.py client/python/tests/test_history.py client/python/tests/test_trees.py \
	client/python/tests/test_files.py client/python/tests/test_safety.py client/python/tests/test_spec.py \
	client/python/tests/test_readers.py client/python/tests/test_versions.py
