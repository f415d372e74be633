# Sourced by scripts that need a temporary local cluster. They set $coterie first.

scratch=$(mktemp -d)
data=$scratch/cluster

cluster_up() { "$coterie" local up --data "$data" --detach "$@" >/dev/null; }

cluster_remove() {
    "$coterie" local down --data "$data" >/dev/null 2>&1 || true
    rm -rf "$scratch"
}
trap cluster_remove EXIT
