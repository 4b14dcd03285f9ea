/**
 * Admission rules for nodes: joining, promotion, demotion and removal. The rules and messages
 * follow Docker Swarm.
 */
@NullMarked
package dev.skep.admission.node;

import org.jspecify.annotations.NullMarked;
