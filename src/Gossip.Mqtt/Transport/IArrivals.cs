namespace Gossip.Mqtt.Transport;

/// <summary>What has reached a client's socket, whether or not the listener has read it.</summary>
internal interface IArrivals
{
    /// <summary>Whether the client has closed or reset the connection.</summary>
    bool HasEnded { get; }

    /// <summary>Whether the client has sent anything. A probe of the port has not.</summary>
    bool HasBegun { get; }

    /// <summary>Whether bytes have arrived that the connection's reader has not been given.
    /// </summary>
    bool HasUnread { get; }
}
