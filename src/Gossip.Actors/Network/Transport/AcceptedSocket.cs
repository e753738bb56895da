using System.Net;

namespace Gossip.Actors.Network.Transport;

/// <summary>One socket that was accepted, as the <see cref="AcceptLimiter"/> knows it.</summary>
internal sealed class AcceptedSocket(IPAddress from, long number, Action sendAway)
{
    /// <summary>The remote address; of IPv6 its /64, since one host may use all of that.</summary>
    public IPAddress From => from;

    /// <summary>Sequence number in order of arrival.</summary>
    public long Number => number;

    public AcceptState State { get; set; }

    /// <summary>Closes the socket, which ends its pending operations.</summary>
    public void SendAway() => sendAway();
}

/// <summary>Progress of an accepted socket.</summary>
internal enum AcceptState
{
    /// <summary>Waits for a whole client hello.</summary>
    Greeting,

    /// <summary>The TLS handshake is running.</summary>
    Shaking,

    /// <summary>The handshake succeeded; the connection counts until it is closed.</summary>
    Inside,

    Gone,
}
