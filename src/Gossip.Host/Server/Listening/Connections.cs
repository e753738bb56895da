using System.Net;
using Gossip.AspNetCore.Api;
using Gossip.Host.Configuration;

namespace Gossip.Host.Server;

/// <summary>
/// Limits the API's open connections: those without a first request, and those with one. At a
/// limit, the oldest connection without an authorized request is evicted, so that idle or endless
/// senders lock no caller out.
/// </summary>
internal sealed class Connections(ApiSettings settings, ApiRefusals refusals)
{
    private readonly Lock _gate = new();

    /// <summary>Connections without a first request, in order of arrival.</summary>
    private readonly LinkedList<Open> _waiting = new();

    /// <summary>Connections without an authorized request, by time of the first request.</summary>
    private readonly LinkedList<Open> _strangers = new();
    private readonly Dictionary<IPAddress, int> _addresses = [];
    private int _asked;

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _waiting.Count + _asked;
            }
        }
    }

    /// <summary>Adds a connection, which may evict another; null when it is refused.</summary>
    public Open? Enter(IPAddress? address, Action sendAway)
    {
        address = address is null || IPAddress.IsLoopback(address) ? null : address;
        var open = new Open(this, address, sendAway);
        Open? leaving = null;
        lock (_gate)
        {
            var others = address is null ? 0 : _addresses.GetValueOrDefault(address);
            if (others >= settings.OpenPerAddressMax)
            {
                refusals.Count(ApiLimit.ConnectionsPerAddress);
                return null;
            }

            if (_waiting.Count >= settings.WaitingMax)
            {
                refusals.Count(ApiLimit.ConnectionsWaiting);
                leaving = _waiting.First!.Value;
                Remove(leaving);
            }

            if (address is not null)
            {
                _addresses[address] = others + 1;
            }

            _waiting.AddLast(open.Place);
        }

        // Outside the lock: closing a socket may run its continuations.
        leaving?.SendAway();
        return open;
    }

    private bool TryAsk(Open open, Action sendAway)
    {
        Open? leaving = null;
        lock (_gate)
        {
            if (open.IsGone)
            {
                return false;
            }

            if (_asked >= settings.OpenMax)
            {
                leaving = _strangers.First?.Value;
                if (leaving is null)
                {
                    refusals.Count(ApiLimit.Connections);
                    return false;
                }

                refusals.Count(ApiLimit.ConnectionsIdle);
                Remove(leaving);
            }

            _asked++;
            _waiting.Remove(open.Place);
            _strangers.AddLast(open.Place);
            open.Admit(sendAway);
        }

        leaving?.SendAway();
        return true;
    }

    private void Remove(Open open)
    {
        if (open.IsGone)
        {
            return;
        }

        open.IsGone = true;
        open.Place.List?.Remove(open.Place);
        _asked -= open.HasAsked ? 1 : 0;
        if (open.Address is { } address && --_addresses[address] == 0)
        {
            _addresses.Remove(address);
        }
    }

    /// <summary>One connection; it can be evicted until a request on it is authorized.</summary>
    public sealed class Open(Connections all, IPAddress? address, Action sendAway)
        : IEvictableConnection
    {
        /// <summary>Whether the connection was evicted or has closed.</summary>
        public bool IsGone
        {
            get => Volatile.Read(ref field);
            internal set => Volatile.Write(ref field, value);
        }

        internal IPAddress? Address => address;

        internal LinkedListNode<Open> Place => field ??= new(this);

        internal Action SendAway { get; private set; } = sendAway;

        internal bool HasAsked { get; private set; }

        /// <summary>
        /// Records the first request; false when the connection was evicted, or the limit is
        /// reached.
        /// </summary>
        public bool TryAsk(Action sendAway) => all.TryAsk(this, sendAway);

        public void Trust()
        {
            lock (all._gate)
            {
                Place.List?.Remove(Place);
            }
        }

        /// <summary>Removes the connection; may be called more than once.</summary>
        public void Leave()
        {
            lock (all._gate)
            {
                all.Remove(this);
            }
        }

        internal void Admit(Action sendAway) => (HasAsked, SendAway) = (true, sendAway);
    }
}
