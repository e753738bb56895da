using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Storage;

namespace Gossip.NodeSimulation;

/// <summary>
/// The two connections with which an instance listens and notifies. Packets wait for a paused
/// process without limit, because the windows of its links keep them few.
/// </summary>
/// <param name="world">The world.</param>
/// <param name="instance">The owner, in whose process the packets arrive.</param>
/// <param name="name">Distinguishes its randomness from that of other channels.</param>
/// <param name="received">Gets each packet.</param>
internal sealed class SimulatedChannel(
    World world, Instance instance, string name, Action<byte[]> received) : IPacketChannel
{
    /// <summary>The real channel tests its listening connection this often.</summary>
    private const double HeartbeatSeconds = 5;

    private static readonly Situation Repeated = new("links: a notification was repeated");
    private static readonly Situation Broken = new("links: a listening connection broke");

    private readonly Dice _dice = new(world.Story.Seed, $"{name} sender");
    private readonly Route _fromServer = new(world.Loop, world.Trace, world.Story.Seed, name);
    private readonly TaskCompletionSource _ended =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private bool _isListening = true;

    public Task Ended => _ended.Task;

    /// <summary>A connection can also break between a commit and its answer.</summary>
    public async Task SendAsync(IReadOnlyList<AddressedPacket> packets)
    {
        await TravelAsync();
        instance.Machine.Database!.Notify(packets);
        await TravelAsync();

        // A session repeats its statement after a reconnect, and its caller does not notice.
        if (_dice.Chance(0.01))
        {
            world.Ledger.Count(Repeated);
            await SendAsync(packets);
        }
    }

    public void Deliver(byte[] packet)
    {
        if (_isListening)
        {
            _fromServer.Send(() => instance.Process.Post(() => received(packet)));
        }
    }

    /// <summary>Ends the listening connection. Only a heartbeat reveals a silent end.</summary>
    public void Break(bool isSilent)
    {
        if (_isListening)
        {
            _isListening = false;
            world.Ledger.Count(Broken, instance.IsServing);
            var delay = isSilent ? _dice.Seconds(0, HeartbeatSeconds) : 0;
            world.Loop.Schedule(
                delay.Seconds(), () => _fromServer.Send(() => instance.Process.Post(Fail)));
        }
    }

    public void Dispose()
    {
        _isListening = false;
        _ended.TrySetResult();
    }

    private void Fail() => _ended.TrySetException(
        new StoreException(StoreFault.Io, "The listening connection was lost."));

    private async Task TravelAsync()
    {
        await SimulatedDatabase.TravelAsync(instance, _dice);
        instance.Machine.Database!.ThrowIfUnreachableFrom(instance);
    }
}
