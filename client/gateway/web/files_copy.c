/* SPDX-License-Identifier: MPL-2.0 */
/* The handlers that copy and move, in steps. They never replace anything. libdfs does
 * the work with the handle of the session, and therefore with the user's permissions.
 */
#include <stdlib.h>
#include <string.h>

#include "client/gateway/web/files.h"
#include "client/lib/tree/move.h"
#include "client/lib/tree/tree.h"
#include "client/tool/output.h"
#include "common/clock.h"
#include "msgs/path.h"
#include "msgs/reason.h"

typedef struct step {
    api_call_t *call;   /* of a copy */
    request_t *request; /* of a move */
    uint64_t start, deadline, copied;
    bool is_file; /* the copy is a single file */
    bool warned;  /* the reply of a move already warns of lost owners */
} step_t;

/* The losses for which the text of the property table is too technical. */
static const char *const plain_losses[TREE_ROWS] = {
    [TREE_ROW_OWNER] = "the original owners",
    [TREE_ROW_USER] = "the original owners",
    [TREE_ROW_SET_ID] = "the special rights of programs",
    [TREE_ROW_ACL] = "the permissions of single files",
    [TREE_ROW_DEFAULT_ACL] = "the permissions for new files",
    [TREE_ROW_ENFORCED_MODES] = "the permissions of single files",
    [TREE_ROW_XATTRS] = "some file tags",
    [TREE_ROW_LINKS] = "the links between identical files",
    [TREE_ROW_SPECIALS] = "devices, pipes and sockets",
    [TREE_ROW_POLICY] = "the storage settings",
    [TREE_ROW_BUCKET] = "the settings for versions",
    [TREE_ROW_PERMISSIONS] = "the sharing settings",
    [TREE_ROW_PUBLIC] = "public access",
    [TREE_ROW_REMOTE] = "the links to other clusters",
};

static bool is_over (void *arg)
{
    return clock_mono () > ((const step_t *)arg)->deadline;
}

static const char *explain_omission (const tree_event_t *event)
{
    if (event->properties & KEEP_VAULT)
        return "it is end-to-end encrypted";
    if (event->error->code == DFS_EPERM && event->properties & KEEP_PRIVATE)
        return "the folder is private, and you cannot make its copy private: open it "
               "and copy its contents instead";
    if (event->error->code == DFS_EPERM && event->properties & KEEP_ENFORCED_MODES)
        return "its permissions hide it from other users, and would not apply to the "
               "copy";
    return *event->error->text ? event->error->text
                               : dfs_error_text (event->error->code);
}

/* An error that concerns only one entry is a problem. Any other one ends the copy. */
static int record_event (const tree_event_t *event, void *arg)
{
    step_t *self = arg;
    dfs_error_t *err = &self->call->err;

    self->is_file |= event->step->phase == TREE_FILE && !*event->step->to.path;
    self->copied += event->kind == TREE_DONE && event->step->phase >= TREE_DIRECTORY &&
                    event->step->phase <= TREE_LINK;
    if (err->code < 0 || (event->kind != TREE_FAILED && event->kind != TREE_UNREADABLE))
        return err->code;
    const int code = event->error->code;
    if (!*event->step->to.path && !self->copied)
        return fail (err, code, "%s", explain_omission (event));
    if (!*event->step->to.path ||
        (code != DFS_EPERM && code != DFS_ENOENT && code != DFS_EEXIST &&
         code != DFS_EINVAL && code != DFS_ENOKEY && code != DFS_ENAMETOOLONG &&
         code != DFS_EELSEWHERE))
        return fail (err, code, "the copy is incomplete: %.450s", event->error->text);
    files_add_problem (self->call, event->source, explain_omission (event));
    return 0;
}

/* Leaves no empty copy of a folder that the user may not read. */
static bool is_denied (const tree_step_t *step, void *arg)
{
    (void)arg;
    return step->from.denied && step->from.type == DFS_DIRECTORY;
}

static bool modes_apply (api_call_t *call, const char *path)
{
    dfs_rights_t rights = {0};

    dfs_rights (call->dfs, path, NULL, &rights, NULL, NULL, &call->err);
    return rights.modes_apply;
}

int files_copy (api_call_t *call)
{
    char from[PATH_MAX_LEN + 1], to[PATH_MAX_LEN + 1];
    step_t self = {.call = call, .deadline = clock_mono () + FILES_STEP_NS};
    const char *after = api_param (call, "after");
    /* A gateway must never hold the key of a vault. */
    const tree_options_t options = {.from = {call->dfs, from},
                                    .to = {call->dfs, to},
                                    .requested = KEEP_FOR_COPY & ~KEEP_VAULT,
                                    .required = KEEP_VAULT,
                                    .no_replace = true,
                                    .after = *after ? after : NULL,
                                    .pause = is_over,
                                    .drop = is_denied,
                                    .event = record_event,
                                    .arg = &self};
    tree_result_t result;
    dfs_error_t err = {0};

    if (api_param_path (call, "path", from) < 0 || api_param_path (call, "to", to) < 0)
        return call->err.code;
    if (strlen (after) > PATH_MAX_LEN)
        return fail (&call->err, DFS_EINVAL, "the query parameter 'after' is too long");
    int rc = dfs_at_stat (call->dfs, (dfs_at_t){0, to}, false, &(dfs_attr_t){0}, &err);
    if (rc != (*after ? 0 : DFS_ENOENT))
        return rc < 0 ? fail_from (&call->err, rc, &err)
                      : fail (&call->err, DFS_EEXIST, "already exists");
    if (path_is_within (to, from))
        return fail (&call->err, DFS_EINVAL, "a folder cannot be copied into itself");
    rc = tree_copy (&options, &result, &err);
    if (rc < 0 && call->err.code == 0 &&
        (result.stopped || !json_object_get (call->reply, "problems")))
        fail (&call->err, rc, "the copy is incomplete: %.450s", err.text);
    if (call->err.code == 0 && self.is_file && modes_apply (call, from) &&
        !modes_apply (call, to))
        result.lost |= KEEP_ENFORCED_MODES;

    json_t *lost = json_object ();
    for (unsigned row = 0; row < TREE_ROWS; row++)
        if (result.lost & 1U << row)
            json_object_set_new (lost, tree_properties[row].key,
                                 json_string (plain_losses[row]
                                                  ? plain_losses[row]
                                                  : tree_properties[row].text));
    json_object_set_new (call->reply, "lost", lost);
    json_object_set_new (call->reply, "copied", out_number (self.copied));
    if (result.lost & KEEP_ENFORCED_MODES)
        json_object_set_new (call->reply, "modes_lost", json_true ());
    if (result.next)
        json_object_set_new (call->reply, "next", api_ref (result.next));
    free (result.next);
    return call->err.code;
}

/* The brokers check the whole tree before each step of a move that copies. The step
 * then works for at least as long, so that the total time stays linear. */
static bool is_move_over (void *arg)
{
    step_t *self = arg;

    if (!self->deadline)
        self->deadline = 2 * clock_mono () - self->start;
    return is_over (self) && clock_mono () > self->start + FILES_STEP_NS;
}

static void warn_of_loss (const tree_event_t *event, void *arg)
{
    step_t *self = arg;

    (void)event;
    if (!self->warned)
        reply_field (self->request, "X-Dfs-Warning",
                     "\"some items have lost their owner, their group "
                     "or the special rights of programs\"");
    self->warned = true;
}

static void warn_of_leftover (const char *path, void *arg)
{
    (void)path;
    reply_field (((step_t *)arg)->request, "X-Dfs-Warning",
                 "\"an empty folder stays behind to protect the old versions\"");
}

void files_rename (const gateway_t *gateway, request_t *request, const char *path)
{
    step_t self = {.request = request, .start = clock_mono ()};
    dfs_error_t err = {0};
    char *to = api_path (request, "to");

    if (!to)
        return;
    char *steps = api_query (request, "steps");
    const move_options_t options = {.no_replace = true,
                                    .lost = warn_of_loss,
                                    .stays = warn_of_leftover,
                                    .pause = strcmp (steps, "yes") == 0 ? is_move_over
                                                                        : NULL,
                                    .arg = &self};
    dfs_t *dfs = backend_dfs (gateway->backend, &err);
    api_pass_warnings (NULL);
    const int rc = dfs ? move_path (dfs, path, to, &options, &err) : err.code;
    api_pass_warnings (request);
    if (rc < 0 && error_reason (&err) == REASON_MOVE_WEAKENS_KEY)
        fail (&err, DFS_EXDEV,
              "the item would lose its encryption: use Copy, and then delete the "
              "original");
    if (rc == MOVE_PAUSED)
        api_reply_json (request, 202, json_pack ("{s:b}", "unfinished", true));
    else
        api_reply_result (request, rc, &err);
    free (steps);
    free (to);
}
