using System.Collections.Immutable;

namespace Gossip.Actors.Entities;

/// <summary>State of an entity on this node, and how it came about.</summary>
/// <param name="Type">Name of its class.</param>
/// <param name="Id">Its id.</param>
/// <param name="State">The state as JSON.</param>
/// <param name="Changes">Number of commands whose events were applied.</param>
/// <param name="EventsDigest">Equal on two nodes when they have applied the same events.</param>
/// <param name="StateDigest">
/// Equal on two nodes when their states are. If only this one differs, Apply is no pure function,
/// or the nodes run different versions of it.
/// </param>
/// <param name="Failure">The last event that could not be applied, and why.</param>
/// <param name="NewerEvents">
/// Whether it has events that this program does not know, and leaves out.
/// </param>
/// <param name="Newest">The newest changes, in order.</param>
public sealed record EntityReport(
    string Type, string Id, string State, long Changes, string EventsDigest, string StateDigest,
    string? Failure, bool NewerEvents, ImmutableArray<ReportedChange> Newest);

/// <summary>What one command stored.</summary>
/// <param name="Id">Id of its first event.</param>
/// <param name="Author">Node that took the command.</param>
/// <param name="Time">Its place in the order, as a time.</param>
/// <param name="Events">The events as JSON; their size, when it is above 4 KiB.</param>
/// <param name="Concurrent">
/// Whether its writer did not know all that stands before it.
/// </param>
public sealed record ReportedChange(
    EventId Id, Did Author, DateTimeOffset Time, string Events, bool Concurrent);
