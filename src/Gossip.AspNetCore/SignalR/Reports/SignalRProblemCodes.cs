namespace Gossip.AspNetCore;

/// <summary>The codes of the problems that the SignalR backplane adds to its node's list.</summary>
internal static class SignalRProblemCodes
{
    /// <summary>The backplane cannot read or write its topic.</summary>
    public const string Failed = "signalr-failed";

    /// <summary>Clients were recently disconnected because messages for them were lost.</summary>
    public const string MessagesLost = "signalr-messages-lost";

    /// <summary>The node expects peers, but its settings let none be a cluster member.</summary>
    public const string NoMembers = "signalr-no-members";
}
