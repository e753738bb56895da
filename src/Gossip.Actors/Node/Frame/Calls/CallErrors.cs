using System.Text.Json;

namespace Gossip.Actors.Node.Frame.Calls;

/// <summary>Errors for callers that cannot be answered.</summary>
internal static class CallErrors
{
    public static GossipException Busy => new(
        "topic-busy", "A part of the node is starting or stopping. Try again.");

    public static GossipException Stopped => new(GossipErrorCodes.Stopped, "The node is stopped.");

    public static GossipException TopicLeft =>
        new("topic-unknown", "This node has left the topic.");

    public static GossipException KeyRotated(Did next) => new(
        "key-rotated",
        $"This node's key was rotated. Restart the node to publish as {next}.");

    public static GossipException Of(Exception fault) => fault is StoreException store
        ? new($"store-{NameOf(store.Fault)}", store.Message, store)
        : Failed(fault);

    /// <summary>
    /// Answers a call that arrives between a fault and the restart. It has not reached the store,
    /// so of the store's errors only a full disk applies to it too.
    /// </summary>
    public static GossipException WhileRestarting(Exception fault) =>
        fault is StoreException { Fault: StoreFault.Full } ? Of(fault) : Failed(fault);

    private static GossipException Failed(Exception fault) =>
        new("topic-failed", $"The topic failed and is restarting: {fault.Message}", fault);

    private static string NameOf(StoreFault fault) =>
        JsonNamingPolicy.KebabCaseLower.ConvertName(fault.ToString());
}
