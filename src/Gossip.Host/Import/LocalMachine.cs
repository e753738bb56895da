using System.ComponentModel;
using System.Diagnostics;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Gossip.Host.Import;

/// <summary>The machine on which the command runs.</summary>
internal sealed class LocalMachine(MosquittoPaths paths, TimeProvider time) : IMachine
{
    public MosquittoPaths Paths => paths;

    /// <summary>A container can have sockets for IPv6, but no address to bind them to.</summary>
    public bool HasIPv6 => Socket.OSSupportsIPv6 && NetworkInterface.GetAllNetworkInterfaces()
        .SelectMany(adapter => adapter.GetIPProperties().UnicastAddresses)
        .Any(unicast => unicast.Address.Equals(IPAddress.IPv6Loopback));

    public IReadOnlyList<IPAddress> Resolve(string host)
    {
        try
        {
            var addresses = Dns.GetHostAddresses(host);

            // For the machine's own name, .NET adds the addresses of all interfaces, although the
            // name often stands for loopback only.
            return host.Equals(Dns.GetHostName(), StringComparison.OrdinalIgnoreCase)
                ? [.. addresses.Take(1)]
                : addresses;
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            return [];
        }
    }

    public string? ReadText(string path) => FileInspection.TryReadText(path);

    public IReadOnlyList<string>? ListFiles(string directory) =>
        FileInspection.OrNull(() => Directory.GetFiles(directory));

    public IReadOnlyList<FileFinding> Inspect(string setting, string path, string? partner) =>
        FileInspection.Inspect(setting, path, partner, time.GetUtcNow());

    public bool? CompletesChain(string authorities, string certificate) =>
        FileInspection.CompletesChain(authorities, certificate);

    /// <summary>Only OpenSSL knows what words such as HIGH stand for.</summary>
    public IReadOnlyList<string>? ListCipherSuites(string list)
    {
        string[] arguments = ["ciphers", "-s", "-tls1_2", "-stdname", "--", list];
        var start = new ProcessStartInfo("openssl", arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        try
        {
            using var openssl = Process.Start(start)!;
            var lines = openssl.StandardOutput.ReadToEnd().Split('\n');
            openssl.WaitForExit();
            var names = lines.Select(line => line.Split(' ')[0]).Where(name => name is not "");
            return openssl.ExitCode == 0 ? [.. names] : null;
        }
        catch (Win32Exception)
        {
            return null;
        }
    }
}
