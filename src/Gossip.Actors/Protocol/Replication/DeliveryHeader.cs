using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Replication;

/// <summary>The part of a header that delivery needs. It keeps no received frame alive.</summary>
internal sealed record DeliveryHeader(
    long Seq, EntryId Id, long Time, ImmutableArray<CausalDependency> Clock)
{
    /// <summary>An estimate of the memory that it takes in a cache.</summary>
    public int Bytes => 128 + (32 * Clock.Length);

    public static DeliveryHeader Of(SignedHeader signed) =>
        new(signed.Header.Seq, signed.Id, signed.Header.Time, signed.Header.Clock);
}
