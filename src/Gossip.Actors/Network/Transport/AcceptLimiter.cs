using System.Collections.Immutable;
using System.Net;

namespace Gossip.Actors.Network.Transport;

/// <summary>
/// Limits accepted connections. Each is accepted at once, so that no peer waits behind a flood.
/// When too many are in their handshake, one is closed: first those that have long sent no client
/// hello, then the oldest from the address with the most.
/// </summary>
internal sealed class AcceptLimiter(GossipLimitOptions sizes)
{
    /// <summary>
    /// Connections accepted beyond the limit, so that they can be told why they are closed.
    /// </summary>
    private const int ToBeTold = 16;

    private readonly Lock _gate = new();
    private readonly SortedDictionary<long, AcceptedSocket> _atDoor = [];
    private readonly Dictionary<IPAddress, int> _perAddress = [];
    private readonly Dictionary<LimitKind, long> _rejected = [];
    private int _inside;
    private long _last;

    /// <summary>Registers a socket, and may close others for it; null when it is refused.</summary>
    public AcceptedSocket? Enter(IPAddress remote, Action sendAway)
    {
        var from = Group(remote);
        List<AcceptedSocket> leaving = [];
        AcceptedSocket? entered;
        lock (_gate)
        {
            entered = TryEnter(from, sendAway, leaving);
        }

        // Outside the lock: closing a socket may run its continuations.
        leaving.ForEach(accepted => accepted.SendAway());
        return entered;
    }

    public void Begin(AcceptedSocket accepted)
    {
        lock (_gate)
        {
            accepted.State =
                accepted.State == AcceptState.Greeting ? AcceptState.Shaking : accepted.State;
        }
    }

    /// <summary>Records a successful handshake; false with too many connections.</summary>
    public bool LetIn(AcceptedSocket accepted)
    {
        lock (_gate)
        {
            if (accepted.State != AcceptState.Shaking)
            {
                return false;
            }

            if (_inside >= sizes.AcceptedMax + ToBeTold)
            {
                Reject(LimitKind.ConnectionsAccepted);
                return false;
            }

            _atDoor.Remove(accepted.Number);
            accepted.State = AcceptState.Inside;
            _inside++;
            return true;
        }
    }

    /// <summary>Removes a socket, however it ended. May be called repeatedly.</summary>
    public void Leave(AcceptedSocket accepted)
    {
        lock (_gate)
        {
            Remove(accepted);
        }
    }

    public ImmutableArray<LimitStatus> Limits
    {
        get
        {
            lock (_gate)
            {
                var busiest = _perAddress
                    .Where(p => IsLimited(p.Key))
                    .DefaultIfEmpty()
                    .MaxBy(p => p.Value);
                return
                [
                    new(
                        LimitKind.Handshakes, "sizes.handshakes-max", _atDoor.Count,
                        sizes.HandshakesMax, Rejected(LimitKind.Handshakes)),
                    new(
                        LimitKind.ConnectionsAccepted, "sizes.connections-max", _inside,
                        sizes.AcceptedMax, Rejected(LimitKind.ConnectionsAccepted)),
                    new(
                        LimitKind.ConnectionsPerAddress, "sizes.connections-per-address-max",
                        busiest.Value, sizes.ConnectionsPerAddressMax,
                        Rejected(LimitKind.ConnectionsPerAddress))
                    {
                        Who = busiest.Key?.ToString(),
                    },
                ];
            }
        }
    }

    private AcceptedSocket? TryEnter(IPAddress from, Action sendAway, List<AcceptedSocket> leaving)
    {
        if (_inside >= sizes.AcceptedMax + ToBeTold)
        {
            Reject(LimitKind.ConnectionsAccepted);
            return null;
        }

        if (IsLimited(from)
            && _perAddress.GetValueOrDefault(from) >= sizes.ConnectionsPerAddressMax)
        {
            // A peer that shares its address with a flood of silent sockets still gets in.
            Reject(LimitKind.ConnectionsPerAddress);
            if (!Evict(_atDoor.Values.Where(g => g.From.Equals(from)), leaving))
            {
                return null;
            }
        }

        if (_atDoor.Count >= sizes.HandshakesMax)
        {
            Reject(LimitKind.Handshakes);
            Evict(_atDoor.Values, leaving);
        }

        var accepted = new AcceptedSocket(from, ++_last, sendAway);
        _atDoor.Add(accepted.Number, accepted);
        _perAddress[from] = _perAddress.GetValueOrDefault(from) + 1;
        return accepted;
    }

    private bool Evict(IEnumerable<AcceptedSocket> some, List<AcceptedSocket> leaving)
    {
        // A new socket has had no time for its hello: it is late once this many more have come.
        var late = _last - sizes.HandshakesMax / 2;
        var accepted = some.MinBy(g => (
            g.State == AcceptState.Greeting && g.Number <= late ? 0 : 1,
            -_perAddress[g.From],
            g.Number));
        if (accepted is null)
        {
            return false;
        }

        Remove(accepted);
        leaving.Add(accepted);
        return true;
    }

    private void Remove(AcceptedSocket accepted)
    {
        if (accepted.State == AcceptState.Gone)
        {
            return;
        }

        _inside -= accepted.State == AcceptState.Inside ? 1 : 0;
        accepted.State = AcceptState.Gone;
        _atDoor.Remove(accepted.Number);
        if (--_perAddress[accepted.From] == 0)
        {
            _perAddress.Remove(accepted.From);
        }
    }

    private void Reject(LimitKind limit) => _rejected[limit] = Rejected(limit) + 1;

    private long Rejected(LimitKind limit) => _rejected.GetValueOrDefault(limit);

    private bool IsLimited(IPAddress? from) =>
        from is not null && (sizes.LoopbackLimited || !IPAddress.IsLoopback(from));

    private static IPAddress Group(IPAddress address)
    {
        if (address.IsIPv4MappedToIPv6)
        {
            return address.MapToIPv4();
        }

        var bytes = address.GetAddressBytes();
        if (bytes.Length == 4 || IPAddress.IsLoopback(address))
        {
            return address;
        }

        bytes.AsSpan(8).Clear();
        return new(bytes);
    }
}
