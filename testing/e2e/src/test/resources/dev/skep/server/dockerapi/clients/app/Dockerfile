ARG IMAGE
FROM $IMAGE
RUN echo built >/www/built
