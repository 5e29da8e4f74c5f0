# The containers of a hub. The other files extend these services.
services:
  hub:
    image: ${HUB_IMAGE:-mcphub}
    # No registry has this image unless you push it there, and the short name could be another project's.
    pull_policy: ${HUB_PULL_POLICY:-never}
    build: {context: ../.., dockerfile: deploy/Dockerfile}
    env_file:
      - {path: hub.env, required: false}
    restart: unless-stopped
    stop_grace_period: 60s
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]

  # To run container images, scans need a user namespace with its own /proc, which Docker's defaults forbid. The hub
  # still runs without root and without capabilities.
  scanner:
    extends: hub
    security_opt: ["seccomp=../seccomp.json", "apparmor=unconfined", "systempaths=unconfined"]
