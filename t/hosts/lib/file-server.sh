# SPDX-License-Identifier: MPL-2.0
# Sets up file servers with the commands of the manual.
# shellcheck shell=bash

# follow HOST PAGE HEADING [FILTER]: runs the commands that this section of the manual shows. FILTER is a
# sed script. The hosts already have all packages.
follow () {
    awk -v heading="## $3" '/^## / { inside = $0 == heading }
        { sub (/^ */, "") }
        /^```/ { block = substr ($0, 4); next }
        inside && (block == "sh" || (block == "console" && sub (/^[$>] /, "")))' "$srcdir/doc/$2" |
        sed "/apt install/d; ${4-}" >commands && test -s commands &&
        on "$1" "set -ex -o pipefail; TOKEN=${token-}; $(cat commands)" </dev/null
}
token_in () { token=$(grep -o 'dfs1_[-_[:alnum:]]*' "$1" | tail -n 1) && test -n "$token"; }

samba_prepare () { # HOST
    local name
    root_on "$1" "userdel other && groupadd -g 2000 team && useradd -u 1001 -g team anna && useradd -u 1002 -g team ben &&
        install -d -o anna -g team -m 2770 /srv/old && cat >/etc/samba/smb.conf" <"$srcdir/etc/examples/smb.conf" || return
    for name in anna ben; do
        printf 'smb-%s\n' $name $name | root_on "$1" smbpasswd -s -a $name || return
    done
}

# file_server_up HOST: serves the mount /srv/office through SMB and NFS. Debian enables the services by itself.
# libnfs leaves its clients registered, so each start would otherwise wait for the whole grace period.
file_server_up () {
    sed 's|192.0.2.0/24|10.77.0.0/24|; s|Grace_Period = 90|Graceless = true|' "$srcdir/etc/examples/ganesha.conf" >shared/ganesha.conf || return
    # Version 6 otherwise needs CAP_SYS_RESOURCE, which containers lack.
    test "$DFS_HOSTS_SUITE" = bookworm || sed -i 's/^NFS_CORE_PARAM {/& Allow_Set_Io_Flusher_Fail = true;/' shared/ganesha.conf
    follow "$1" guide/file-server.md "Serve SMB" "s/-U anna/&%smb-anna/" &&
        follow "$1" guide/file-server.md "Serve NFS" "s|/usr/share/doc/dfs/examples|/shared|; /sudoedit/d" &&
        root_on "$1" 'systemctl -q enable smbd nfs-ganesha && sync -f /'
}
# first_file_server_up: follows the guide from its start on the host "files".
first_file_server_up () {
    samba_prepare files && follow workstation guide/file-server.md "Map the users" >out && token_in out &&
        follow files guide/file-server.md "Copy the files" && file_server_up files &&
        follow workstation guide/file-server.md "Monitor the server"
}

# smb_saves ADDRESS, nfs_saves ADDRESS: anna saves a new file, and the cluster has it.
smb_saves () {
    saves_with "smbclient //$1/office -U anna%smb-anna -c \"put \$name\""
}
nfs_saves () {
    saves_with "nfs-cp \$name \"nfs://$1/office/\$name?version=4&uid=1001&gid=2000\""
}
saves_with () {
    ws "name=file-\$SRANDOM && echo \$name >\$name && timeout 60 $1 && dfs-client cat /office/files/\$name | cmp - \$name"
}
