# One image for the daemon and its tools. From the repository's root:
#   docker build -f conf/container/Dockerfile -t kvd .
# NODE_IMAGE may be any Debian-based image with Node 26 or later and npm.
ARG NODE_IMAGE=node:26-bookworm-slim

FROM ${NODE_IMAGE} AS build
# Only this stage needs a compiler, for the storage engine.
RUN command -v c++ || (apt-get update && apt-get install -y --no-install-recommends g++)
WORKDIR /kvd
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts
COPY . .
RUN node scripts/engine/build.mjs --required && npm run build && npm prune --omit=dev --ignore-scripts

FROM ${NODE_IMAGE}
# For off-site backups.
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates rclone && rm -r /var/lib/apt/lists/*
# A numeric UID lets orchestrators verify that the container does not run as root.
RUN useradd --system --uid 7400 --user-group --home-dir /var/lib/kvd --shell /usr/sbin/nologin kvd \
  && install -d -m 0700 -o kvd -g kvd /var/lib/kvd /run/secrets/kvd
COPY --from=build /kvd/package.json /kvd/LICENSE /usr/lib/kvd/
COPY --from=build /kvd/bin /usr/lib/kvd/bin
COPY --from=build /kvd/build/client/src /usr/lib/kvd/build/src
COPY --from=build /kvd/build/programs /usr/lib/kvd/build/programs
COPY --from=build /kvd/node_modules /usr/lib/kvd/node_modules
RUN ln -s /usr/lib/kvd/bin/kvd /usr/lib/kvd/bin/kvadm /usr/lib/kvd/bin/kvcli /usr/lib/kvd/bin/kvlab /usr/local/bin/
RUN node /usr/lib/kvd/bin/fill-code-cache.js
USER 7400:7400
WORKDIR /var/lib/kvd
ENV KVD_SERVER_DATA_DIR=/var/lib/kvd/main
CMD ["kvd", "start"]
