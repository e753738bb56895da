namespace Gossip.Mqtt.Sessions.Handover;

/// <summary>How sure a listener is that it has the newest record of a connecting client.</summary>
internal enum Reach
{
    /// <summary>Every other listener has answered, or there is none.</summary>
    Complete,

    /// <summary>A listener has not answered, so the client may have been there.</summary>
    Partial,
}
