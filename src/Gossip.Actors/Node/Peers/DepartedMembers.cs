using Akka.Cluster;
using AkkaAddress = Akka.Actor.Address;

namespace Gossip.Actors.Node.Peers;

/// <summary>
/// Finds the members of the Akka cluster that this node has seen end: they said goodbye, or another
/// member appeared at their address after they had disconnected. They must be downed while a
/// witness still runs. One dead member that stays listed keeps Akka from removing any other, and
/// Akka then gossips three times as often, and dials all of them, for ever.
/// </summary>
internal sealed class DepartedMembers(string ownAddress)
{
    /// <summary>Far longer than this node needs to join the cluster and learn its list.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(10);

    private readonly Dictionary<UniqueAddress, TimeSpan> _goodbyes = [];
    private readonly Dictionary<AkkaAddress, (TimeSpan First, TimeSpan Last)> _seen = [];
    private HashSet<AkkaAddress> _connected = [];

    public void NoteGoodbye(UniqueAddress process, TimeSpan now) => _goodbyes[process] = now;

    /// <summary>Records which members are connected now.</summary>
    public void NoteConnected(IEnumerable<AkkaAddress> members, TimeSpan now)
    {
        _connected = [.. members];
        foreach (var member in _connected)
        {
            _seen[member] = (_seen.TryGetValue(member, out var seen) ? seen.First : now, now);
        }

        _seen.Where(seen => now - seen.Value.Last > Memory).ToList()
            .ForEach(seen => _seen.Remove(seen.Key));
        _goodbyes.Where(goodbye => now - goodbye.Value > Memory).ToList()
            .ForEach(goodbye => _goodbyes.Remove(goodbye.Key));
    }

    public bool Includes(UniqueAddress process) => !_connected.Contains(process.Address)
        && (_goodbyes.ContainsKey(process) || HasSuccessor(process.Address));

    /// <summary>Members that were connected at the same time only advertise the same address.
    /// </summary>
    private bool HasSuccessor(AkkaAddress member) =>
        _seen.TryGetValue(member, out var old)
        && RemoteAddress.ListenAddressOf(member) is { } address
        && PeerRecord.IsReachable(address, ownAddress)
        && _seen.Any(next =>
            next.Value.First > old.Last && RemoteAddress.ListenAddressOf(next.Key) == address);
}
