/* SPDX-License-Identifier: MPL-2.0 */
#include "client/cli/util/claims.h"

#include <stdlib.h>
#include <string.h>

#include "client/tool/tool.h"

static uint64_t name_id (const char *dest)
{
    return idset_text (0, dest, strlen (dest));
}

bool claims_operand (claims_t *self, const char *source, const char *identity,
                     const char *dest)
{
    if (!self->many || idset_add (&self->operands, idset_text (name_id (dest), identity,
                                                               strlen (identity))))
        return true;
    if (!tool_common.quiet)
        tool_error (source, "given more than once; ignoring the duplicate");
    return false;
}

bool claims_taken (const claims_t *self, const char *source, const char *dest,
                   int *status)
{
    if (!self->many || !idset_has (&self->names, name_id (dest)))
        return false;
    char *shown = tool_shown (dest);
    tool_error (source, "skipped: this command already created %s from another source",
                shown);
    free (shown);
    tool_worst (status, dfs_error_status (DFS_EEXIST));
    return true;
}

void claims_take (claims_t *self, const char *dest)
{
    if (self->many)
        idset_add (&self->names, name_id (dest));
}

void claims_clear (claims_t *self)
{
    idset_clear (&self->names);
    idset_clear (&self->operands);
}
