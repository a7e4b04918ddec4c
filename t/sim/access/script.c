/* SPDX-License-Identifier: MPL-2.0 */
/* Prints the steps of a seed as JSON lines, for a replay on a real cluster. Each line
 * has the actor, the operation and its result. After the set-up, a successful step also
 * has the whole tree with the model's access: r (read), a (add), c (change), d (remove)
 * and m (manage). For "mount:UID", that is the brokers' verdict, before the kernel's.
 */
#include <inttypes.h>

#include "msgs/posix_acl.h"
#include "msgs/public_grant.h"
#include "msgs/reason.h"
#include "t/sim/access/world.h"

#define OP(name)     "\"op\": \"" name "\""
#define TEXT(name)   ", \"" name "\": \"%s\""
#define VALUE(name)  ", \"" name "\": %s"
#define NUMBER(name) ", \"" name "\": %u"
#define PATH(body)   ((const char *)(body)->path.data)

static const char *truth (bool value)
{
    return value ? "true" : "false";
}

static const char *list_of (world_t *w, const char *const *words, unsigned bits)
{
    const char *list = "";

    EACH (i, bits)
        list = world_text (w, "%s%s\"%s\"", list, *list ? ", " : "", words[i]);
    return world_text (w, "[%s]", list);
}

/* --- operations --- */

static const char *describe_acl (world_t *w, const char *path, const Dfs__Xattr *xattr)
{
    const char *value = (const char *)xattr->value.data,
               *name = (const char *)xattr->name.data, *text = "";

    if (strcmp (name, PUBLIC_ACL_XATTR) == 0) {
        const char *object = strrchr (value, ' ') + 1, *split = strstr (object, "//");
        return split && xattr->has_value
                   ? world_text (
                         w, OP ("public_acl") TEXT ("path") ", \"bucket\": \"%.*s\"",
                         path, (int)(split - object), object)
                   : NULL;
    }
    for (size_t i = 0; i < xattr->value.len / sizeof (acl_entry_t); i++) {
        const acl_entry_t *e = (const acl_entry_t *)(const void *)(value + 4) + i;
        text = world_text (w, "%s,%c:%.0u:%c%c%c", text, "uuggmo"[i],
                           e -> id == NO_ID ? 0 : e -> id, e -> bits & 4 ? 'r' : '-',
                           e->bits & 2 ? 'w' : '-', e->bits & 1 ? 'x' : '-');
    }
    return world_text (w, OP ("setfacl") TEXT ("path") TEXT ("acl") VALUE ("default"),
                       path, text + 1, truth (strcmp (name, XATTR_ACL_DEFAULT) == 0));
}

static const char *describe_share (world_t *w, const Dfs__OpShare *body)
{
    static const char *const rights[] = {"none", "read", "add", "write", "manage"};

    if (body->who)
        return world_text (w, OP ("share") TEXT ("path") TEXT ("who") TEXT ("right"),
                           PATH (body), body->who, rights[body->right]);
    return world_text (w, OP ("%s") TEXT ("path") VALUE ("on"),
                       body->has_closed ? "private" : "enforce_modes", PATH (body),
                       truth (body->closed || body->enforce_modes));
}

static const char *describe_policy (world_t *w, const Dfs__OpPublish *body)
{
    static const char *const verbs[] = {"get", "put", "delete", "list"};
    const Dfs__PublicGrant *grant = body->policy ? body->policy->grants[0] : NULL;

    return world_text (w, OP ("policy") TEXT ("path") TEXT ("prefix") VALUE ("actions"),
                       PATH (body), grant ? (const char *)grant->key.data : "",
                       list_of (w, verbs, grant ? grant->actions : 0));
}

static const char *describe_grant (world_t *w, const char *path, const char *prefix,
                                   unsigned bits)
{
    static const char *const verbs[] = {"get",    "list",   "create",
                                        "change", "delete", "manage"};

    return world_text (w, "{\"path\": \"%s\"" TEXT ("prefix") VALUE ("actions") "}",
                       path, prefix ? prefix : "", list_of (w, verbs, bits));
}

static const char *describe_key (world_t *w, const Dfs__OpKeyEdit *body)
{
    const char *grants = body->has_path ? describe_grant (w, PATH (body), NULL,
                                                          verbs_of ((int)body->most))
                                        : "";

    if (body->update || body->owner)
        return NULL;
    if (body->remove || body->mount)
        return world_text (w, OP ("%s") TEXT ("name"),
                           body->remove ? "key_remove" : "mount_add", body->name);
    if (*body->name != 'k')
        return world_text (w, OP ("link_add") TEXT ("name") TEXT ("path"), body->name,
                           PATH (body));
    for (size_t i = 0; i < body->n_grants; i++)
        grants = world_text (w, "%s%s%s", grants, i ? ", " : "",
                             describe_grant (w, body->grants[i]->path,
                                             body->grants[i]->prefix,
                                             body->grants[i]->actions));
    return body->expires_ns
               ? NULL
               : world_text (w, OP ("key_add") TEXT ("name") ", \"grants\": [%s]",
                             body->name, grants);
}

static const char *describe_user (world_t *w, const Dfs__OpUserEdit *body)
{
    static const char *const steps[] = {[DFS__USER_STEP__USER_ADD] = "user_add",
                                        [DFS__USER_STEP__USER_DISABLE] = "disable",
                                        [DFS__USER_STEP__USER_ENABLE] = "enable",
                                        [DFS__USER_STEP__USER_REMOVE] = "user_remove"};

    if (body->step != DFS__USER_STEP__USER_MAP)
        return world_text (w, OP ("%s") TEXT ("name"), steps[body->step], body->name);
    return world_text (w, OP ("id_set") TEXT ("name") "%s" NUMBER ("gid"), body->name,
                       body->has_uid ? world_text (w, NUMBER ("uid"), body->uid) : "",
                       body->gid);
}

/* The commands treat a directory as the parent of the target, and follow links to one.
 */
static const char *describe_pair (world_t *w, const char *verb,
                                  ProtobufCBinaryData from, ProtobufCBinaryData to)
{
    for (unsigned i = 0; w->script && i < w->now->n_names; i++)
        if (w->now->nodes[w->now->names[i].inode].kind != REGULAR &&
            strcmp (w->now->names[i].path, (const char *)to.data) == 0)
            return NULL;
    return world_text (w, OP ("%s") TEXT ("path") TEXT ("to"), verb, from.data,
                       to.data);
}

/* Returns true if the operation has an optional field that no line of a script has. */
static bool is_exotic (const Dfs__Op *op)
{
    static const char *const fields[] = {"path_base",    "from_base",   "to_base",
                                         "object",       "exchange",    "parents",
                                         "make_parents", "object_lock", "split_links"};
    const ProtobufCMessage *body = (const ProtobufCMessage *)op->commit;

    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field_by_name (body->descriptor,
                                                             fields[i]);
        if (field &&
            memcmp ((const char *)body + field->quantifier_offset,
                    &(protobuf_c_boolean){0}, sizeof (protobuf_c_boolean)) != 0)
            return true;
    }
    return false;
}

/* Returns true if PATH, which may have a double slash, names a regular file in a
 * bucket. An UPLOAD may also name a free name in an existing directory there. It must
 * not replace a file with a public ACL, because S3 would remove that ACL. */
static bool is_object (world_t *w, ProtobufCBinaryData path, bool upload)
{
    const char *rest = (const char *)path.data;
    const name_t *name = NULL;
    unsigned dir = ROOT;

    while (*(rest += strspn (rest, "/"))) {
        dir = name ? name->inode : ROOT;
        name = model_find (w->now, dir, rest);
        rest += strcspn (rest, "/");
        if (name ? w->now->nodes[name->inode].kind != (*rest ? DIRECTORY : REGULAR)
                 : *rest || !upload)
            return false;
    }
    return dir != ROOT && !(upload && name && w->now->nodes[name->inode].public.key);
}

/* An access key has no other interface than S3. */
static bool is_s3_request (world_t *w, const Dfs__Op *op)
{
    switch (op->op_case) {
    case DFS__OP__OP_COMMIT:
        return is_object (w, op->commit->path, true);
    case DFS__OP__OP_UNLINK:
        return op->unlink->object && is_object (w, op->unlink->path, false);
    case DFS__OP__OP_SETATTR:
        return op->setattr->n_xattrs && is_object (w, op->setattr->path, false) &&
               strcmp ((const char *)op->setattr->xattrs[0]->name.data,
                       PUBLIC_ACL_XATTR) == 0;
    default:
        return op->op_case == DFS__OP__OP_PUBLISH;
    }
}

const char *script_describe (world_t *w, unsigned actor, const Dfs__Op *op)
{
    if (actor < ADMIN || (actor > MOUNT ? !is_s3_request (w, op) : is_exotic (op)) ||
        (w->now && w->now->principals[actor].link))
        return NULL;
    switch (op->op_case) {
    case DFS__OP__OP_COMMIT:
        return op->commit->has_mode
                   ? NULL
                   : world_text (w, OP ("%s") TEXT ("path") NUMBER ("content"),
                                 op->commit->append ? "append" : "put",
                                 PATH (op->commit),
                                 op->commit->extents[0]->digest.data[0]);
    case DFS__OP__OP_MKDIR:
        return world_text (w, OP ("mkdir") TEXT ("path"), PATH (op->mkdir));
    case DFS__OP__OP_RMDIR:
        return world_text (w, OP ("rmdir") TEXT ("path"), PATH (op->rmdir));
    case DFS__OP__OP_UNLINK:
        return world_text (w, OP ("%s") TEXT ("path"),
                           op->unlink->recursive ? "remove_tree" : "remove",
                           PATH (op->unlink));
    case DFS__OP__OP_BUCKET:
        return world_text (w, OP ("versioning") TEXT ("path"), PATH (op->bucket));
    case DFS__OP__OP_SYMLINK:
        return world_text (w, OP ("symlink") TEXT ("path") TEXT ("target"),
                           PATH (op->symlink), op->symlink->target.data);
    case DFS__OP__OP_LINK:
        return describe_pair (w, "link", op->link->from, op->link->to);
    case DFS__OP__OP_RENAME:
        return op->rename->step || op->rename->inner
                   ? NULL
                   : describe_pair (w, "rename", op->rename->from, op->rename->to);
    case DFS__OP__OP_CLONE:
        return op->clone->at
                   ? NULL
                   : describe_pair (w, "copy", op->clone->from, op->clone->to);
    case DFS__OP__OP_SETATTR:
        if (op->setattr->n_xattrs)
            return describe_acl (w, PATH (op->setattr), op->setattr->xattrs[0]);
        return op->setattr->has_mode
                   ? world_text (w, OP ("chmod") TEXT ("path") ", \"mode\": \"%o\"",
                                 PATH (op->setattr), op->setattr->mode)
                   : NULL;
    case DFS__OP__OP_RESTORE:
        return world_text (w,
                           OP ("restore") TEXT ("path") TEXT ("to") NUMBER ("at")
                               VALUE ("partial") VALUE ("permissions"),
                           PATH (op->restore), op->restore->to.data,
                           (unsigned)op->restore->at, truth (op->restore->partial),
                           truth (op->restore->permissions));
    case DFS__OP__OP_SHARE:
        return describe_share (w, op->share);
    case DFS__OP__OP_PUBLISH:
        return describe_policy (w, op->publish);
    case DFS__OP__OP_KEY_EDIT:
        /* Only the lack of a session keeps a disabled user from some of these. */
        return w->now && !(w->now->active & BIT (actor))
                   ? NULL
                   : describe_key (w, op->key_edit);
    case DFS__OP__OP_USER_EDIT:
        return describe_user (w, op->user_edit);
    case DFS__OP__OP_GROUP_EDIT:
        return world_text (w, OP ("%s") TEXT ("name") TEXT ("member"),
                           op->group_edit->remove ? "group_remove" : "group_add",
                           op->group_edit->name, op->group_edit->members[0]);
    default:
        return NULL;
    }
}

/* --- lines --- */

static void print_access (world_t *w, const char *member, const set_t may[ACTIONS])
{
    const char *comma = "";

    printf (", \"%s\": {", member);
    EACH (subject, may[READ] | may[ADD] | may[CHANGE] | may[REMOVE] | may[MANAGE]) {
        printf ("%s\"%s\": \"", comma, world_name (w, subject));
        for (int action = 0; action < ACTIONS; action++)
            if (may[action] & BIT (subject))
                putchar ("racdm"[action]);
        putchar ('"');
        comma = ", ";
    }
    putchar ('}');
}

static void print_entry (world_t *w, const name_t *name)
{
    const node_t *node = &w->now->nodes[name->inode];
    const bool directory = node->kind == DIRECTORY;
    set_t who[ACTIONS];

    printf ("{\"path\": \"%s\"" TEXT ("type") ", \"mode\": \"%o\"" TEXT ("owner")
                VALUE ("enforced") ", \"content\": [",
            name->path, directory ? "dir" : "file", node->mode,
            world_name (w, node->owner),
            truth (w->now->nodes[directory ? name->inode : name->dir].enforced));
    EACH (content, node->content)
        printf ("%s%u", node->content & (BIT (content) - 1) ? ", " : "", content);
    putchar (']');
    print_access (w, "may", name->may);
    memcpy (who, node->may, sizeof who);
    who[REMOVE] = name->may[REMOVE];
    if (memcmp (who, name->may, sizeof who) != 0)
        print_access (w, "who", who);
    putchar ('}');
}

/* After a refused rename, a real client asks whether it may move each name instead. */
static bool moves_by_names (world_t *w, const step_t *step)
{
    if (step->op->op_case != DFS__OP__OP_RENAME)
        return false;
    Dfs__OpRename check = *step->op->rename;

    message_set (&check, step, DFS__RENAME_STEP__RENAME_CHECK);
    const Dfs__Reason *reason = world_try (w, step->actor, &check)->reason;
    return reason && (reason->number == REASON_MOVE_BY_NAMES ||
                      reason->number == REASON_MOVE_LEAVES_GUARD);
}

void script_print (world_t *w, const step_t *step, const char *members)
{
    if (step->code != 0 && (step->code != DFS_EPERM || moves_by_names (w, step)))
        return;
    printf ("{\"step\": %" PRIu64 VALUE ("setup") TEXT ("actor") ", %s" TEXT ("result"),
            w->index, truth (!w->now), world_name (w, step->actor), members,
            step->code ? "denied" : "ok");
    if (w->now && step->code == 0) {
        printf (", \"access\": [");
        for (unsigned i = 1, n = 0; i < w->now->n_names; i++)
            if (w->now->nodes[w->now->names[i].inode].kind != SYMLINK) {
                fputs (n++ ? ", " : "", stdout);
                print_entry (w, &w->now->names[i]);
            }
        putchar (']');
    }
    puts ("}");
}
