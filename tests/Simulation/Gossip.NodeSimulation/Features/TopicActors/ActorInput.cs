namespace Gossip.NodeSimulation;

/// <summary>A message for the topic actors. It may be stored even if it has no receipt.</summary>
internal sealed record ActorInput(string Marker, Command Step, TimeSpan At, int Fails)
{
    /// <summary>Whether it is published with a message id, and then again on some node.</summary>
    public bool IsRetried => Step.Has("id");

    /// <summary>What every instance publishes for it. It has no marker, because it is no copy.
    /// </summary>
    public string SharedOutput { get; set; } = "";

    /// <summary>The actor of the node that has returned a receipt; null if none did.</summary>
    public ActorHistory? AcknowledgedAt { get; set; }
}
