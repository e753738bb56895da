using Gossip.Actors.Api.Packages;

namespace Gossip.Mqtt.Context;

/// <summary>
/// Asks the node whether the listener may take a step that cannot be undone on what it knows of the
/// sessions. Ask only when such a step is due. Thread-safe.
/// </summary>
internal sealed class IrreversibleSteps(ListenerContext context, string clientsTopic)
{
    private const string Description = "the wills and the ends of MQTT sessions";

    /// <summary>A restored node whose peers are lost for good must serve in the end.</summary>
    private const int RestoredTimeouts = 10;

    public TimeSpan WaitIfRestored => RestoredTimeouts * context.Options.NodeTimeout;

    /// <summary>The peers get as long as at a start, but no longer than a silent listener.
    /// </summary>
    private TimeSpan WaitAlone =>
        new[] { context.Options.StartTimeout, context.Options.NodeTimeout }.Min();

    /// <inheritdoc cref="IrreversibleActions.PrepareAsync"/>
    public Task<bool> PrepareAsync(CancellationToken stop) =>
        IrreversibleActions.PrepareAsync(context.Node, clientsTopic, stop);

    public bool AreAllowed() => Ask(needsReliableTime: false);

    /// <summary>Answers for a step that the time of day has made due.</summary>
    public bool AreAllowedByClock() => Ask(needsReliableTime: true);

    private bool Ask(bool needsReliableTime) => IrreversibleActions.AreAllowed(
        context.Node, clientsTopic, Description, WaitAlone, WaitIfRestored, needsReliableTime);
}
