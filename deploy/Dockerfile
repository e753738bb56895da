# Builds a node image from the single-file executable in the build context.
# See docs/reference/installing.md.
FROM debian:13-slim
RUN apt-get update \
    && apt-get install -y --no-install-recommends ca-certificates libssl3t64 libstdc++6 tzdata \
    && rm -rf /var/lib/apt/lists/* \
    && install -d -o 7700 -g 7700 -m 700 /var/lib/gossip
COPY gossip /usr/local/bin/
COPY notices /usr/local/share/doc/gossip/

# Only nodes that have the member secret can connect. Mount it, unless this is a first node, which
# creates it. The setting is in a file, because a variable would override a user's --config.
RUN printf '%s\n' \
    'gossip.member-secret-file = "/var/lib/gossip/secrets/member.secret"' \
    > /usr/local/etc/gossip.conf

# The executable unpacks its SQLite library into the volume, so everything else can be read-only.
ENV GOSSIP_LISTEN=0.0.0.0:7700 \
    GOSSIP_CONFIG=/usr/local/etc/gossip.conf \
    GOSSIP_DATA_DIRECTORY=/var/lib/gossip/node \
    DOTNET_BUNDLE_EXTRACT_BASE_DIR=/var/lib/gossip/.net

# The image has no Kerberos library, so PostgreSQL's driver would print an error at every start.
ENV PGGSSENCMODE=disable
USER 7700:7700
WORKDIR /var/lib/gossip
VOLUME /var/lib/gossip
EXPOSE 7700

ENTRYPOINT ["gossip"]
CMD ["seed"]
