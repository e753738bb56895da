using System.Globalization;

namespace Gossip.Actors.Node.Lifecycle;

/// <summary>
/// Listens on the configured address. For port 0 it reuses the port of the last run if that is
/// free: peers dial the node there, and the cluster sees the same member.
/// </summary>
internal static class LastPort
{
    private const string FileName = "listen.port";

    /// <exception cref="TransportException">The address cannot be listened on.</exception>
    public static async Task<IListener> ListenAsync(
        ITransport transport, string address, string? directory, CancellationToken stop)
    {
        if (directory is null || HostAndPort.Parse(address) is not { Port: 0 } any)
        {
            return await transport.ListenAsync(address, stop).ConfigureAwait(false);
        }

        var file = Path.Combine(directory, FileName);
        if (File.Exists(file) && ushort.TryParse(
            File.ReadAllText(file), NumberStyles.None, CultureInfo.InvariantCulture, out var port))
        {
            try
            {
                return await transport.ListenAsync($"{any with { Port = port }}", stop)
                    .ConfigureAwait(false);
            }
            catch (TransportException)
            {
                // Another process uses that port now: take any free one.
            }
        }

        var listener = await transport.ListenAsync(address, stop).ConfigureAwait(false);
        File.WriteAllText(file, $"{HostAndPort.Parse(listener.Address).Port}");
        return listener;
    }
}
