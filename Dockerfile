# The image of `./dev package`, built in a container.
# Build with --no-cache: a cached layer has the libraries of the day that it was made.
FROM debian:13 AS build
# ./dev installs the pinned GCC and CMake with micromamba, and the libraries with apt-get.
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY . /src
RUN apt-get update && apt-get dist-upgrade -y && apt-get install -y ca-certificates \
    && /src/dev package --host \
    && python3 /src/packaging/unpack.py /src/build/dist/*-image.tar /image

FROM scratch
COPY --from=build /image /
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt
WORKDIR /var/lib/etcd/
EXPOSE 2379 2380
CMD ["/usr/local/bin/etcd"]
