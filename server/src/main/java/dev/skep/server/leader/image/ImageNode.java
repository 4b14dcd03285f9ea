package dev.skep.server.leader.image;

/** A node's layer store and transfers, which share their connections until the store is closed. */
public record ImageNode(LayerStore store, LayerTransfers transfers) {}
