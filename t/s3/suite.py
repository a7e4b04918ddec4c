# SPDX-License-Identifier: MPL-2.0
"""Which cases of github.com/ceph/s3-tests are about what dfs-gateway has: a plugin of pytest.

The others are left out by marker or name (with * and ?), for the first reason that fits.
"""
from __future__ import annotations

import os
from collections import Counter
from fnmatch import fnmatch

import pytest

# These pass, although a pattern below matches them.
PASSING = (
    "*_enc?unencrypted-unencrypted-* *_sse_c_no_key *_sse_c_no_md5 *_sse_kms_no_key test_get_bucket_encryption_s3"
    " test_put_bucket_encryption_s3 *_sse_s3_default_*upload* *_sse_s3_default_post_*"
    " test_bucket_policy test_bucketv2_policy *_allow_notprincipal *_undefined_public_block *_on_a_bucket_with_policy"
    " test_post_object_*policy* test_set_get_del_bucket_policy test_put_bucket_acl_grant_group_read"
)

LEFT_OUT: dict[str, tuple[str, str]] = {
    # reason: (markers, names)
    "access logging": ("bucket_logging bucket_logging_cleanup", "*logging*"),
    "lifecycle transitions": (
        "lifecycle_transition cloud_transition cloud_restore", "*_transition* test_restore_* test_read_through",
    ),
    # The case expects to list an object after its expiry date, but dfs deletes it at once.
    "a delay before an expiry": ("", "test_lifecycle_expiration_date"),
    "other kinds of encryption": ("encryption bucket_encryption sse_s3", "*encrypt* *_sse_* *_enc *_enc_*"),
    "other policies, and public access blocks": ("bucket_policy", "*policy* *public_block* *block_public* *ignore_public*"),
    "other ACLs, and ownership": (
        "object_ownership",
        "*_acl_grant* *_authenticatedread *_acl_revoke_all *_acl_canned_bucketowner* *_acl_full_control_* test_object_acl_read*"
        " test_object_acl_write* test_bucket_recreate_*_acl *ownership* *_not_owned_* *_nonowner *_multipart_upload_owner",
    ),
    "Ceph's extensions, and torrents": ("", "*_usage *_head_extended *_unordered *_torrent"),
    "other replies to invalid or anonymous requests, and encoded metadata": (
        "",
        "*_bad_authorization_* test_object_create_bad_contentlength_none *_mismatch_below_aws2 *_date_before_epoch_aws2"
        " *_date_empty_aws2 *_date_invalid_aws2 *_date_none_aws2 *_x_amz_expires_out_* *_raw_put_authenticated_expired"
        " *_raw_get_bucket_gone *_delete_key_bucket_gone test_list_buckets_anonymous test_object_read_unreadable"
        " test_object_set_get_unicode_metadata",
    ),
}


def reason_for(item: pytest.Item) -> str | None:
    """Why ITEM is left out; None: it runs."""
    markers = {mark.name for mark in item.iter_markers()}
    if os.environ.get("DFS_S3_ALL") or any(fnmatch(item.name, name) for name in PASSING.split()):
        return None
    for reason, (left_markers, names) in LEFT_OUT.items():
        if markers & set(left_markers.split()) or any(fnmatch(item.name, name) for name in names.split()):
            return reason
    return None


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Leaves out what does not apply, and says how much of what."""
    reasons = {item: reason_for(item) for item in items}
    left = [item for item in items if reasons[item]]
    items[:] = [item for item in items if not reasons[item]]
    config.hook.pytest_deselected(items=left)
    if left and not hasattr(config, "workerinput"):
        print(f"{len(items)} cases; left out:", ", ".join(
            f"{reason} {n}" for reason, n in Counter(reasons[item] for item in left).most_common()))
