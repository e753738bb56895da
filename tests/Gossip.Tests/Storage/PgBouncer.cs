using System.Diagnostics;
using Npgsql;

namespace Gossip.Tests.Storage;

/// <summary>A real PgBouncer in session mode, with its defaults, on a socket of its own.</summary>
internal sealed class PgBouncer : IDisposable
{
    public const string Probe = $"test -x {Program}; ls /usr/lib/postgresql/*/bin/initdb";

    private const string Program = "/usr/sbin/pgbouncer";

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-pooler-").FullName;
    private Process? _process;

    /// <summary>The address of the database behind the pooler.</summary>
    public string Url =>
        $"postgres://gossip@{Uri.EscapeDataString(_folder)}:6432/pooled?connect_timeout=120";

    /// <summary>The same for Npgsql, whose reset of a session would hide what is left in it.
    /// </summary>
    public string ConnectionString => $"Host={_folder};Port=6432;Database=pooled;Username=gossip;"
        + "Timeout=120;Command Timeout=120;No Reset On Close=true";

    public static async Task<PgBouncer> StartAsync(
        string database, string mode = "session", string setting = "")
    {
        var server = new NpgsqlConnectionStringBuilder(database);
        var pooler = new PgBouncer();
        var settings = Path.Combine(pooler._folder, "pgbouncer.ini");
        await File.WriteAllTextAsync(settings, $"""
            [databases]
            pooled = host={server.Host} dbname={server.Database} user={server.Username}
            [pgbouncer]
            unix_socket_dir = {pooler._folder}
            auth_type = any
            pool_mode = {mode}
            {setting}
            """);
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(pooler._folder, (UnixFileMode)0b111_111_111);
            File.SetUnixFileMode(settings, (UnixFileMode)0b110_100_100);
        }

        pooler._process = Process.Start(new ProcessStartInfo(Program, [settings])
        {
            UserName = Environment.IsPrivilegedProcess ? "nobody" : "", // It refuses to be root.
            WorkingDirectory = "/",
            RedirectStandardError = true,
        })!;
        var log = "";
        while (!log.Contains("process up", StringComparison.Ordinal))
        {
            log += await pooler._process.StandardError.ReadLineAsync()
                ?? throw new InvalidOperationException($"PgBouncer did not start: {log}");
        }

        _ = pooler._process.StandardError.ReadToEndAsync();
        return pooler;
    }

    public void Dispose()
    {
        _process?.Kill();
        _process?.WaitForExit();
        _process?.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
