/** Runs the network tests again in a virtual machine whose kernel supports IPVS. */
@org.jspecify.annotations.NullMarked
package dev.skep.net.guest;
