/* SPDX-License-Identifier: MPL-2.0 */
/* Tells a URL of this cluster from a path in another one. */
#include "client/cli/util/cluster_path.h"

#include <stdlib.h>

#include "client/link/remote_clusters.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "msgs/config/cluster.h"

const char *cluster_path_split (const char *operand, char **name)
{
    dfs_error_t err = {0};
    char *config =
        path_prefix_length (operand) ? cluster_find (tool_common.config, &err) : NULL;
    const bool is_own = config && remote_clusters_check (config, "dfs", &err) < 0;

    free (config);
    *name = NULL;
    return is_own ? NULL : remote_clusters_split_path (operand, name);
}
