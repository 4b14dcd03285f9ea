services:
  search.indexer:
    image: ${IMAGES}/pause:1
    networks: [back.end]
  search.dashboard:
    image: ${IMAGES}/pause:1
    networks: [back.end]
    depends_on: [search.indexer]

networks:
  back.end:
