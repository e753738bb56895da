using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Transport;
using Gossip.TestKit.Contracts;

namespace Gossip.TestKit;

/// <summary>Creates a transport that can connect to the others of the same check.</summary>
/// <param name="signer">The key that the transport must prove to its peers.</param>
/// <param name="times">The handshake, idle and write timeouts that it must apply.</param>
/// <param name="sizes">The limits that it must apply, such as the size of a frame.</param>
public delegate ITransport TransportFactory(
    P256Signer signer, GossipTimeoutOptions times, GossipLimitOptions sizes);

/// <summary>
/// The checks that an <see cref="ITransport"/> must pass. Run each of <see cref="Checks"/> as one
/// case of a parameterized test.
/// </summary>
public static class TransportContract
{
    private static readonly CheckList List = new(typeof(TransportChecks));

    /// <summary>The names of the checks.</summary>
    public static IReadOnlyList<string> Checks => List.Names;

    /// <summary>Runs one check. It fails if it takes more than 20 seconds.</summary>
    /// <param name="check">One of <see cref="Checks"/>.</param>
    /// <param name="address">
    /// An address that selects a free port for each listener, such as <c>127.0.0.1:0</c>.
    /// </param>
    /// <param name="create">Creates the transports.</param>
    /// <exception cref="ContractViolationException">The transport failed the check.</exception>
    /// <exception cref="ArgumentException">There is no check with this name.</exception>
    public static Task RunAsync(string check, string address, TransportFactory create) =>
        RunForErrorAsync(check, address, create);

    /// <summary>Runs one check, and returns its <see cref="TransportChecks.Error"/>.</summary>
    internal static async Task<TransportException?> RunForErrorAsync(
        string check, string address, TransportFactory create)
    {
        var method = List.Find(check);
        using var checks = new TransportChecks(address, create);
        try
        {
            await CheckList.RunAsync(method, checks).WaitAsync(checks.Stop).ConfigureAwait(false);
            return checks.Error;
        }
        catch (OperationCanceledException e) when (checks.Stop.IsCancellationRequested)
        {
            throw new ContractViolationException(
                $"The check did not finish within {TransportRig.Timeout.TotalSeconds} seconds.", e);
        }
    }
}
