namespace Gossip.NodeSimulation;

/// <summary>A message for the topic actors. It may be stored even if it has no receipt.</summary>
internal sealed record ActorInput(string Marker, Command Step, TimeSpan At, int Fails)
{
    /// <summary>The actor of the node that has returned a receipt; null if none did.</summary>
    public ActorHistory? AcknowledgedAt { get; set; }
}
