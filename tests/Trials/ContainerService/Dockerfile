# An image without a shell, ICU or time zones, for the self-contained application in the context.
# The node's image is only the source of the system's libraries.
FROM localhost/gossip AS system
USER root
RUN mkdir /libraries && cd /usr/lib/*-linux-gnu \
    && cp -L --parents /lib*/ld-linux* /libraries \
    && for name in c m dl rt pthread gcc_s stdc++ ssl crypto z zstd; do \
        cp -L --parents "$PWD/lib$name".so.? /libraries || exit; done

FROM scratch AS bare
COPY --from=system /libraries /
COPY . /app
WORKDIR /app
ENV ASPNETCORE_HTTP_PORTS=8080 PGGSSENCMODE=disable
ENTRYPOINT ["/app/ContainerService"]

FROM bare AS zones
COPY --from=system /usr/share/zoneinfo /usr/share/zoneinfo
