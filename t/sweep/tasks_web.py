# SPDX-License-Identifier: MPL-2.0
"""The rows of the failure sweep for the web API. Each task sends the requests that the page sends."""
import http.client
import io
import json
import zipfile

from engine import LARGE, Failed, main
from gateway import enable_versioning, make_confidential, task, web
from state import connect, digest


def tree(place):
    place.store({"src/a": b"text", "src/d/large": LARGE})
    make_confidential(place, "src/hr")
    place.store({"src/hr/pay": b"salaries"})
    place.version = connect("anna").stat(f"{place.top}/src/hr/pay").version


def versioned(place):
    enable_versioning(place)
    place.store({"src/a": b"text", "src/d/large": LARGE, "kept": b"kept"})


def two_keys(place):
    connect("anna").mkdir_encrypted(f"{place.top}/safe")
    place.store({"src/a": b"text", "src/d/large": LARGE})


def with_modes(place):
    place.store({"src/a": b"text"})
    place.shell("dfs-client share --enforce-modes $TOP/src", user="admin")


def copy(place, source="src"):
    """Returns the number of copies, and whether the user is warned that the modes no longer protect them."""
    step, copied, warned = {"next": ""}, 0, False
    while "next" in step:
        step = json.loads(web("POST", f"copy?path={place.top}/{source}&to={place.top}/dst&after={step['next']}"))
        if "problems" in step:
            raise Failed(step["problems"])
        copied, warned = copied + step["copied"], warned or "modes_lost" in step
    return copied, warned


def copy_again(place, source="src"):
    """A copy never replaces anything, so the user deletes an incomplete one."""
    if connect("anna").exists(f"{place.top}/dst"):
        web("POST", f"remove?path={place.top}/dst")
    return copy(place, source)


def move(place, target="dst"):
    while web("POST", f"rename?path={place.top}/src&to={place.top}/{target}&steps=yes"):
        pass


def delete(place):
    web("POST", f"remove?path={place.top}/src")


def upload(place):
    web("PUT", f"file?path={place.top}/src/hr/pay&version={place.version}", LARGE[1:])


def upload_in_slices(place):
    data = LARGE[1:]
    reply = web("POST", f"upload?path={place.top}/src/hr/pay&size={len(data)}&replace=yes&version={place.version}")
    target, state = f"upload?id={json.loads(reply)['id']}", {"offset": 0, "done": False}
    try:
        while not state["done"]:
            try:
                state = json.loads(web("PUT", f"{target}&offset={state['offset']}", data[state["offset"]:][:50000]))
            except Failed:
                before, state = state, json.loads(web("PUT", f"{target}&offset=0"))
                if state == before:
                    raise
    finally:
        web("DELETE", target)


def download_zip(place, only=""):
    try:
        data = web("GET", f"archive?format=zip&path={place.top}/src&only={only}")
    except http.client.IncompleteRead as error:
        assert not zipfile.is_zipfile(io.BytesIO(error.partial)), "a proxy could deliver this part as a valid archive"
        raise Failed(error) from error
    with zipfile.ZipFile(io.BytesIO(data)) as archive:
        if "NOT-IN-THIS-ARCHIVE.txt" in archive.namelist():
            raise Failed(archive.read("NOT-IN-THIS-ARCHIVE.txt"))
        return {name: digest(archive.read(name)) for name in archive.namelist()}


def history(place):
    return [(event["what"], event["now"]) for event in json.loads(web("GET", f"history?path={place.top}/src/a"))]


main([
    task("copy-folder", tree, copy, repeat=copy_again),
    task("copy-with-modes", with_modes, lambda place: copy(place, "src/a"), repeat=lambda place: copy_again(place, "src/a")),
    task("move", tree, move),
    task("move-in-bucket", versioned, move),
    task("move-across-keys", two_keys, lambda place: move(place, "safe/dst")),
    task("delete", tree, delete),
    task("delete-in-bucket", versioned, delete),
    task("upload", tree, upload),
    task("upload-cut", tree, upload, cut=True),
    task("resumable", tree, upload_in_slices),
    task("resumable-cut", tree, upload_in_slices, cut=True),
    task("zip", tree, download_zip),
    task("zip-selection", tree, lambda place: download_zip(place, "a//hr")),
    task("history", versioned, history),
])
