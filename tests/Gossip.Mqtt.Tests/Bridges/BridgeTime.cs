using Gossip.Mqtt.Sessions;

namespace Gossip.Mqtt.Tests.Bridges;

/// <summary>Lets a test decide when time passes for the bridge "site".</summary>
internal static class BridgeTime
{
    public static readonly MqttOptions Stopped =
        Brokers.Defaults with { BridgeInterval = Timeout.InfiniteTimeSpan };

    public static void PassIntervals(this MqttListener listener, int count)
    {
        var session = listener.Parts.Clients.Find(new("", "site"))!.Session!;
        using var scope = session.Gate.EnterScope();
        for (var i = 0; i < count; i++)
        {
            session.Replay!.EndInterval(isBusy: false);
        }

        session.Wake();
    }

    public static void EndReplay(this MqttListener listener) =>
        listener.PassIntervals(BridgeReplay.PatienceIntervals + 1);

    public static Task WaitUntilBridgeIsGoneAsync(this MqttListener listener) =>
        Brokers.UntilAsync(() => listener.Parts.Clients.Find(new("", "site")) is null);
}
