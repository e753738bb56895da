using Gossip.Actors.Storage;
using Gossip.Actors.Transport;
using Gossip.TestKit;

namespace Gossip.Samples.Testing;

/// <summary>It is abstract because Gossip.Tests already runs these checks.</summary>
public abstract class ContractSamples
{
    public static TheoryData<string> StoreChecks => [.. StoreContract.Checks];

    [Theory]
    [MemberData(nameof(StoreChecks))]
    public Task The_store_passes(string check) => StoreContract.RunAsync(check, OpenStoreAsync);

    public static TheoryData<string> TransportChecks => [.. TransportContract.Checks];

    [Theory]
    [MemberData(nameof(TransportChecks))]
    public Task The_transport_passes(string check)
    {
        var network = new MemoryNetwork();
        return TransportContract.RunAsync(check, "node:0", (signer, times, sizes) =>
            new MemoryTransport(network, "node", signer.Self, times, sizes, TimeProvider.System));
    }

    protected abstract Task<IEntryStore> OpenStoreAsync();
}
