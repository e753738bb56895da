using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;
using Gossip.TestKit;
using Gossip.TestKit.Contracts;

namespace Gossip.Tests.Transport;

/// <summary>Runs the contract of Gossip.TestKit against a built-in transport.</summary>
[Row("C1")]
public abstract class TransportTestBase : IDisposable
{
    protected static readonly GossipTimeoutOptions Times = TransportRig.Times;
    protected static readonly GossipLimitOptions Sizes = TransportRig.Sizes;

    /// <summary>What the errors of the built-in transports must say, by check.</summary>
    private static readonly Dictionary<string, string> Errors = new()
    {
        [nameof(TransportChecks.Silence_ends_a_receive_at_the_deadline)] =
            "nothing was received",
        [nameof(TransportChecks.A_peer_that_takes_nothing_ends_a_send_at_the_deadline)] =
            "read nothing",
        [nameof(TransportChecks.Dialling_an_address_without_a_listener_fails)] =
            "Connection refused by",
        [nameof(TransportChecks.Listening_on_an_address_in_use_fails)] = "is in use",
    };

    private readonly TransportRig _rig;

    protected TransportTestBase() => _rig = new(Free, Create);

    public static TheoryData<string> Checks => [.. TransportContract.Checks];

    protected P256Signer One => _rig.One;

    protected P256Signer Other => _rig.Other;

    protected CancellationToken Stop => _rig.Stop;

    protected abstract string Free { get; }

    [Theory]
    [Row("C6")]
    [Row("C7")]
    [Row("D9")]
    [MemberData(nameof(Checks))]
    public Task The_transport_passes_its_contract(string check) => PassesAsync(check, Free, Create);

    internal static async Task PassesAsync(string check, string free, TransportFactory create)
    {
        var error = await TransportContract.RunForErrorAsync(check, free, create);

        if (Errors.TryGetValue(check, out var text))
        {
            Assert.Contains(text, error?.Message, StringComparison.Ordinal);
        }
    }

    public void Dispose()
    {
        _rig.Dispose();
        GC.SuppressFinalize(this);
    }

    protected static OutboundFrame[] Frames(params int[] sizes) => TransportRig.Frames(sizes);

    protected abstract ITransport Transport(P256Signer keys, GossipTimeoutOptions? times = null);

    protected Task ExpectAsync(IConnection connection, IEnumerable<OutboundFrame> frames) =>
        _rig.ExpectAsync(connection, frames);

    private protected Task<TestLink> LinkAsync() => _rig.LinkAsync();

    private ITransport Create(P256Signer keys, GossipTimeoutOptions times, GossipLimitOptions _) =>
        Transport(keys, times);
}
