namespace Gossip.Actors.Features.SharedDatabase.Registry;

/// <summary>
/// Passes packets between the instances of a shared database. The packets of one sender arrive in
/// order, but can be repeated. Those for an instance without an open channel are dropped. Anybody
/// who can connect to the database may be able to read and to forge packets.
/// </summary>
internal interface IPacketChannel : IDisposable
{
    /// <summary>As Base64, this many bytes stay below the 8,000 of a notification.</summary>
    const int PacketBytesMax = 5_997;

    /// <summary>
    /// Completes after <see cref="IDisposable.Dispose"/>. It fails with a
    /// <see cref="StoreException"/> once packets for this instance may have been lost.
    /// </summary>
    Task Ended { get; }

    /// <exception cref="StoreException">The packets may or may not have been sent.</exception>
    Task SendAsync(IReadOnlyList<AddressedPacket> packets);
}

/// <param name="Instance">The random id of the instance that gets it.</param>
/// <param name="Bytes">At most <see cref="IPacketChannel.PacketBytesMax"/>.</param>
internal readonly record struct AddressedPacket(long Instance, byte[] Bytes);

/// <summary>Opens an instance's channel, and returns when it receives.</summary>
/// <param name="received">Gets one packet at a time, and must not block.</param>
/// <exception cref="StoreException">The database cannot be used.</exception>
internal delegate Task<IPacketChannel> PacketChannelOpener(Action<byte[]> received);
