using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Network.Transport;
using Gossip.Actors.Storage.Keys;
using Gossip.AspNetCore.Api;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Configuration;

namespace Gossip.Host.Doctor;

/// <summary>Runs a <see cref="BootstrapCheck"/> from outside the node's process.</summary>
internal static class PeerCheck
{
    public static async Task<Finding> RunAsync(
        string address, GossipOptions options, ListedSeats? seats, TimeProvider time,
        CancellationToken stop)
    {
        // Without a secret, only its own key can get the node admitted.
        var needsKey = !options.HasMemberSecret || BootstrapCheck.IsAdmittedByKey(options);
        using var own = needsKey ? LoadKey(options) : null;
        using var temporary = P256Signer.Generate();
        var key = own ?? temporary;
        var times = options.Times with { IdleTimeout = options.Times.HandshakeTimeout };
        var transport = BuiltInTransport.Create(options, key, times, time);
        var check = new BootstrapCheck(options, transport, key.Self, time)
        {
            HasTemporaryKey = own is null,
            Seats = seats,
        };
        return await check.RunAsync(address, stop);
    }

    /// <summary>Returns null if the node has no key yet, or if the key cannot be read.</summary>
    private static P256Signer? LoadKey(GossipOptions options)
    {
        var path = Path.Combine(options.DataDirectory ?? "", KeyFile.Name);
        if (options.DataDirectory is null || !File.Exists(path))
        {
            return null;
        }

        try
        {
            return KeyFile.Load(path, options.KeyPassphraseFile is { } file
                ? Passphrase.FromFile(file)
                : EnvironmentNames.Read(EnvironmentNames.Passphrase) is { } text ? new(text)
                : null);
        }
        catch (GossipException)
        {
            return null;
        }
    }
}
