namespace Gossip.Actors.Api.Packages;

/// <summary>Supports responders that pass requests on to somebody else, such as a device.</summary>
internal static class RequestRelays
{
    /// <summary>Lets the handler throw codes such as no-responder without a warning.</summary>
    public static ResponderOptions Mark(ResponderOptions options) =>
        options with { IsRelay = true };
}
