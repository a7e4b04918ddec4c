/* SPDX-License-Identifier: MPL-2.0 */
/* Generates random operations on paths of up to four components, each from "a" to
 * "e". */
#include "t/unit/broker/namespace/ns_random_ops.h"

#include <stdio.h>
#include <string.h>

#include "broker/namespace/db/state.h"

static const char *random_path (ns_fixture_t *fx, rng_t *rng)
{
    char *path = arena_zalloc (fx->arena, 64);
    size_t depth = 1 + rng_below (rng, 4);
    for (size_t i = 0; i < depth; i++)
        snprintf (path + strlen (path), 8, "/%c", (int)('a' + rng_below (rng, 5)));
    return path;
}

static const char *random_tags (ns_fixture_t *fx, rng_t *rng)
{
    static const char letters[] = "ABCDEFGH.0123";
    size_t n = rng_below (rng, 8) == 0 ? rng_below (rng, 1500) : rng_below (rng, 6);
    char *tags = arena_zalloc (fx->arena, n + 1);
    for (size_t i = 0; i < n; i++)
        tags[i] = letters[rng_below (rng, sizeof letters - 1)];
    return tags;
}

static void random_commit (ns_fixture_t *fx, rng_t *rng, Dfs__Op *op)
{
    static const char *const how[] = {"ci",   "cri", "cai", "ri",
                                      "crpi", "c",   "cap", "a"};
    op->op_case = DFS__OP__OP_COMMIT;
    op->commit = ns_commit_op (fx, how[rng_below (rng, 8)], random_path (fx, rng),
                               random_tags (fx, rng));
    if (rng_below (rng, 8) == 0)
        set_field (op->commit, policy, 1 + (uint32_t)rng_below (rng, 3));
    if (rng_below (rng, 6) == 0) {
        set_field (op->commit, upload, rng_below (rng, 3));
        op->commit->n_extents = 0;
        op->commit->size = 1000 * (1 + rng_below (rng, 3));
    }
}

void ns_random_op (ns_fixture_t *fx, rng_t *rng, Dfs__Op *op)
{
    arena_t *a = fx->arena;
#define MAKE(KIND, type, field)                                                        \
    op->op_case = DFS__OP__OP_##KIND;                                                  \
    op->field = arena_alloc (a, sizeof *op->field);                                    \
    dfs__op_##type##__init (op->field)
    switch (rng_below (rng, 20)) {
    case 0:
    case 1:
        MAKE (MKDIR, mkdir, mkdir);
        ns_text (&op->mkdir->path, random_path (fx, rng));
        set_field (op->mkdir, parents, rng_below (rng, 2) == 0);
        break;
    case 2:
        MAKE (RMDIR, rmdir, rmdir);
        ns_text (&op->rmdir->path, random_path (fx, rng));
        break;
    case 3:
    case 4:
        MAKE (UNLINK, unlink, unlink);
        ns_text (&op->unlink->path, random_path (fx, rng));
        set_field (op->unlink, recursive, rng_below (rng, 3) == 0);
        break;
    case 5:
    case 6:
        MAKE (RENAME, rename, rename);
        ns_text (&op->rename->from, random_path (fx, rng));
        ns_text (&op->rename->to, random_path (fx, rng));
        set_field (op->rename, no_replace, rng_below (rng, 4) == 0);
        break;
    case 7:
        MAKE (CLONE, clone, clone);
        ns_text (&op->clone->from, random_path (fx, rng));
        ns_text (&op->clone->to, random_path (fx, rng));
        break;
    case 8:
        MAKE (SYMLINK, symlink, symlink);
        ns_text (&op->symlink->path, random_path (fx, rng));
        ns_text (&op->symlink->target, random_path (fx, rng) + rng_below (rng, 2));
        set_field (op->symlink, replace, rng_below (rng, 2) == 0);
        break;
    case 9:
        MAKE (LINK, link, link);
        ns_text (&op->link->from, random_path (fx, rng));
        ns_text (&op->link->to, random_path (fx, rng));
        break;
    case 10:
        MAKE (SETATTR, setattr, setattr);
        ns_text (&op->setattr->path, random_path (fx, rng));
        set_field (op->setattr, mode, (uint32_t)rng_below (rng, 512));
        if (rng_below (rng, 2) == 0)
            set_field (op->setattr, policy, 1 + (uint32_t)rng_below (rng, 2));
        break;
    case 11:
    case 12:
        MAKE (STAGE, stage, stage);
        op->stage->upload = rng_below (rng, 3);
        op->stage->page = (uint32_t)rng_below (rng, 2);
        uint64_t size;
        op->stage->n_extents =
            ns_extents (fx, op->stage->page ? "AB" : "C", 1000 * op->stage->page,
                        &op->stage->extents, &size);
        break;
    case 13:
        MAKE (PRUNE, prune, prune);
        op->prune->up_to_time_ns = fx->time - rng_below (rng, 200) * SECOND;
        op->prune->max_records = 16 + (uint32_t)rng_below (rng, 2000);
        break;
    case 14:
        if (namespace_next_job (fx->ns, 0)) {
            MAKE (JOB_STEP, job_step, job_step);
            op->job_step->job = namespace_next_job (fx->ns, 0);
            op->job_step->max_records = 16 + (uint32_t)rng_below (rng, 500);
            break;
        }
        MAKE (UPLOAD_DROP, upload_drop, upload_drop);
        op->upload_drop->upload = rng_below (rng, 3);
        break;
    default:
        random_commit (fx, rng, op);
    }
}
