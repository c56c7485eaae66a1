# shellcheck shell=bash
# Repairs a stale or interrupted build. Sourced by tools/build and tools/test-target.
# SwiftPM itself replaces a damaged plan or workspace state, and repeats the commands that did not finish.

# with_header CLANG HEADER COPY COMMAND...: precompiles a copy of the header into COPY.pch, and runs a build that uses it.
# Clang checks system headers lazily, so a stale COPY.pch either fails a build or silently supplies old declarations.
# It is therefore never reused, and a build during which a system header changed fails, to be repeated by with_repairs.
with_header() {
    # The flags must match those that SwiftPM compiles C++ with. The command sees these variables too.
    local clang=("$1" -O2 -fblocks -fPIC -std=c++17 -x c++-header) header=$2 header_copy=$3
    shift 3
    # Writing the copy makes SwiftPM compile all C++ again. Writing COPY.pch does not.
    if ! cmp -s "$header" "$header_copy" ||
        { [ -f "$header_copy.sums" ] && ! sha256sum --check --status "$header_copy.sums"; }; then
        cp "$header" "$header_copy" || return
    fi
    # The next command reports any error.
    "${clang[@]}" -E -H "$header_copy" 2>&1 >/dev/null | sed -n 's/^\.\+ //p' | sort -u |
        xargs -rd '\n' sha256sum >"$header_copy.sums.new" && mv "$header_copy.sums.new" "$header_copy.sums"
    "${clang[@]}" -fpch-instantiate-templates "$header_copy" -o "$header_copy.pch" && "$@" || return
    sha256sum --check --status "$header_copy.sums" && return
    echo "error: a system header has been modified since the build began"
    return 1
}

# damaged_clones SCRATCH: prints the clones of dependencies that git did not finish. Edited files are no damage.
damaged_clones() {
    local clone found
    for clone in "$1"/repositories/*; do
        [ -d "$clone" ] || continue
        found=$(git --git-dir "$clone" rev-list -1 --all 2>/dev/null) || found=""
        if [ -z "$found" ] || [ -n "$(find "$clone" -name '*.lock')" ]; then echo "$clone"; fi
    done
    for clone in "$1"/checkouts/*; do
        [ -d "$clone" ] || continue
        found=$(git -C "$clone" --git-dir .git diff --name-only --diff-filter=D HEAD -- 2>/dev/null) || found=all
        if [ -n "$found" ] || [ -e "$clone/.git/index.lock" ]; then echo "$clone"; fi
    done
}

# damaged_paths SCRATCH OUTPUT: prints what a failed build needs to have deleted. Prints nothing for an error in the code.
damaged_paths() {
    local stale='has been modified since|is not a valid (module|precompiled|PCH)|malformed or corrupted'
    stale+='|module file .* (is out of date|not found)|was compiled with module cache path'
    local truncated='(section header|invalid buffer|file is (empty|too short)|attempt to map|malformed compiled module)'
    local errors file
    errors=$(grep -a 'error: ' "$2") || true
    if grep -qE "$stale" <<<"$errors"; then printf '%s\n' "$1"/*-*/*/ModuleCache; fi
    if grep -qE 'build database .*(malformed|not a database)' <<<"$errors"; then echo "$1/build.db"; fi
    if errors=$(grep -E "$truncated" <<<"$errors"); then
        for file in "$1"/*-*/*/{*.build/*.o,Modules/*.swiftmodule}; do
            if [[ $errors = *"$file"* ]]; then echo "$file"; fi
        done
    fi
    if command -v git >/dev/null; then damaged_clones "$1"; fi
}

# with_repairs SCRATCH COMMAND...: runs a build. If it fails on damage in SCRATCH, deletes that and builds again.
# One kind of damage can hide another, so there are up to four repairs. The caller must have set pipefail.
with_repairs() {
    local scratch=$1 output=$1/last-build.log repairs damaged status
    shift
    mkdir -p "$scratch"
    for ((repairs = 0; ; repairs++)); do
        if "$@" 2>&1 | tee "$output"; then return 0; else status=$?; fi
        ((status < 128)) || return "$status"
        mapfile -t damaged < <(damaged_paths "$scratch" "$output")
        [ ${#damaged[@]} -gt 0 ] || return "$status"
        if ((repairs == 4)); then
            echo "The build cache could not be repaired. Delete $scratch and build again."
            return "$status"
        fi
        echo "The build cache is stale or damaged. Building again without: ${damaged[*]}"
        # Without its plan, SwiftPM checks the dependencies again.
        rm -rf "${damaged[@]}" "$scratch"/{debug,release}.yaml
    done
}
