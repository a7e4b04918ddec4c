/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the helpers of ns_versioning.h. */
#include "t/unit/broker/namespace/ns_versioning.h"

#include <stdio.h>
#include <string.h>

#include "broker/namespace/access/version_path.h"
#include "broker/namespace/records/inode.h"

int set_versioning (ns_fixture_t *fx, const char *path, int versioning)
{
    Dfs__OpBucket body = DFS__OP_BUCKET__INIT;

    ns_text (&body.path, path);
    set_field (&body, versioning, (Dfs__Versioning)versioning);
    return ns_code (APPLY (fx, BUCKET, bucket, &body));
}

void run_jobs (ns_fixture_t *fx)
{
    for (uint64_t job; (job = namespace_next_job (fx->ns, fx->time));)
        assert_ok (ns_code (ns_step (fx, job, 4096)));
}

Dfs__OpCommit *object_commit (ns_fixture_t *fx, const char *path, const char *tags)
{
    Dfs__OpCommit *commit = ns_commit_op (fx, "cr", path, tags);

    set_field (commit, object, true);
    return commit;
}

Dfs__OpResult *put_object (ns_fixture_t *fx, const char *path, const char *tags)
{
    return ns_commit (fx, object_commit (fx, path, tags));
}

Dfs__OpResult *delete_object (ns_fixture_t *fx, const char *path)
{
    Dfs__OpUnlink body = DFS__OP_UNLINK__INIT;

    ns_text (&body.path, path);
    set_field (&body, object, true);
    return APPLY (fx, UNLINK, unlink, &body);
}

Dfs__OpResult *put_folder (ns_fixture_t *fx, const char *path)
{
    Dfs__OpMkdir body = DFS__OP_MKDIR__INIT;

    ns_text (&body.path, path);
    set_field (&body, object, true);
    return APPLY (fx, MKDIR, mkdir, &body);
}

Dfs__OpResult *delete_folder (ns_fixture_t *fx, const char *path)
{
    Dfs__OpRmdir body = DFS__OP_RMDIR__INIT;

    ns_text (&body.path, path);
    set_field (&body, object, true);
    return APPLY (fx, RMDIR, rmdir, &body);
}

Dfs__OpResult *delete_version (ns_fixture_t *fx, const char *path, const char *id)
{
    Dfs__OpVersionDelete body = DFS__OP_VERSION_DELETE__INIT;

    ns_text (&body.path, path);
    ns_text (&body.version_id, id);
    return APPLY (fx, VERSION_DELETE, version_delete, &body);
}

Dfs__OpResult *import_version (ns_fixture_t *fx, const char *path, const char *tags,
                               const char *alias, uint64_t number, uint64_t written_ns)
{
    Dfs__OpCommit *commit = object_commit (fx, path, tags ? tags : "");
    Dfs__VersionImport imported = DFS__VERSION_IMPORT__INIT;

    imported.has_alias = alias != NULL;
    if (alias)
        ns_text (&imported.alias, alias);
    imported.has_number = number != 0;
    imported.number = number;
    imported.written_ns = written_ns;
    imported.has_marker = imported.marker = !tags;
    commit->imported = &imported;
    return ns_commit (fx, commit);
}

Dfs__OpResult *extend_file (ns_fixture_t *fx, uint64_t inode, bool draft)
{
    Dfs__WriteRange hole = DFS__WRITE_RANGE__INIT, *ranges = &hole;
    Dfs__OpWrite body = DFS__OP_WRITE__INIT;

    hole.length = 1000;
    body.n_ranges = 1;
    body.ranges = &ranges;
    set_field (&body, path_base, inode);
    set_field (&body, append, true);
    set_field (&body, draft, draft);
    return APPLY (fx, WRITE, write, &body);
}

int release_file (ns_fixture_t *fx, uint64_t inode, bool only_drafts)
{
    Dfs__OpRelease body = DFS__OP_RELEASE__INIT;

    body.n_inodes = 1;
    body.inodes = &inode;
    set_field (&body, drafts, only_drafts);
    return ns_code (APPLY (fx, RELEASE, release, &body));
}

int expire_session (ns_fixture_t *fx, uint64_t session)
{
    Dfs__OpSessionExpire body = DFS__OP_SESSION_EXPIRE__INIT;

    body.n_sessions = 1;
    body.sessions = &session;
    fx->session = 0;
    fx->time += 600 * SECOND;
    return ns_code (APPLY (fx, SESSION_EXPIRE, session_expire, &body));
}

const char *id_of (ns_fixture_t *fx, const Dfs__OpResult *result)
{
    assert_ok (ns_code (result));
    assert_non_null (result->object);
    return version_id_format (result->object,
                              arena_need (fx->arena, VERSION_ID_MAX + 1));
}

size_t read_versions (ns_fixture_t *fx, const char *path,
                      version_t out[KEY_VERSIONS_MAX])
{
    view_t *view = &fx->ns->view;
    uint64_t dir, below = UINT64_MAX;
    version_key_t key;

    assert_ok (state_begin (fx->ns, NULL));
    assert_int_equal (version_path_resolve (view, fx->arena,
                                            &(where_t){0, path, strlen (path)}, &key,
                                            NULL),
                      1);
    assert_true (version_dir (view, fx->arena, &key, &dir, NULL) >= 0);
    size_t n = version_current (view, fx->arena, &key, out, NULL) > 0;
    while (version_older (view, fx->arena, dir, below, &out[n], NULL) > 0) {
        below = out[n].rec->number;
        assert_true (++n < KEY_VERSIONS_MAX);
    }
    return n;
}

const char *show_versions (ns_fixture_t *fx, const char *path)
{
    version_t versions[KEY_VERSIONS_MAX];
    const size_t n = read_versions (fx, path, versions);
    char *text = arena_zalloc (fx->arena, 4096), *end = text;

    for (size_t i = 0; i < n; i++) {
        const Dfs__RecInode *rec = versions[i].rec;
        const ProtobufCBinaryData alias = version_alias (rec);
        if (i > 0)
            *end++ = ' ';
        if (alias.len)
            end = stpcpy (mempcpy (end, alias.data, alias.len), "=");
        end = stpcpy (end, rec->marker  ? "-"
                           : !rec->size ? "0"
                                        : ns_content_of (fx, versions[i].inode,
                                                         inode_layout (rec)));
        end = stpcpy (end, rec->draft ? "*" : "");
    }
    return text;
}
