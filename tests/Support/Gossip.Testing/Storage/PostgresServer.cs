using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Npgsql;
using Xunit;

namespace Gossip.Tests.Storage;

/// <summary>A real server for the tests of one class, on a socket in a folder of its own.</summary>
public sealed class PostgresServer : IAsyncLifetime
{
    private const string Debian = "/usr/lib/postgresql";

    private readonly string _folder =
        Path.Combine(Path.GetTempPath(), $"gossip-pg-{Path.GetRandomFileName()}");

    private int _databases;

    /// <summary>
    /// The folder of the server's programs; null when there is none. The environment variable
    /// POSTGRES_PROGRAMS chooses another installation than the system's.
    /// </summary>
    public static string? Programs { get; } =
        Environment.GetEnvironmentVariable("POSTGRES_PROGRAMS") is { Length: > 0 } chosen ? chosen
        : (Directory.Exists(Debian) ? Directory.GetDirectories(Debian) : [])
        .Select(version => Path.Combine(version, "bin"))
        .Concat((Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator))
        .FirstOrDefault(folder => File.Exists(Path.Combine(folder, "initdb")));

    /// <summary>The folder of this server's programs.</summary>
    public string? Installation { get; init; } = Programs;

    /// <summary>Only benchmarks need it: tests end the server, and never its machine.</summary>
    public bool UsesFsync { get; init; }

    /// <summary>An address on which the server also listens, and trusts its subnet.</summary>
    public string? Address { get; init; }

    /// <summary>The database that the server has from its start.</summary>
    public string DefaultDatabase => ConnectionTo("postgres");

    public EndPoint Socket => new UnixDomainSocketEndPoint($"{_folder}/.s.PGSQL.5432");

    public async Task InitializeAsync()
    {
        if (Installation is not null)
        {
            await RunAsync("initdb", "-U", "gossip", "-E", "UTF8", "--no-locale", "--no-sync");
            if (Address is not null)
            {
                var rule = $"host all all {Address}/24 trust\n";
                await File.AppendAllTextAsync(Path.Combine(_folder, "pg_hba.conf"), rule);
            }

            await StartAsync();
        }
    }

    public async Task DisposeAsync()
    {
        if (Installation is not null)
        {
            var isRunning = File.Exists($"{_folder}/postmaster.pid");
            await (isRunning ? KillAsync() : Task.CompletedTask);
            Directory.Delete(_folder, recursive: true);
        }
    }

    public Task StartAsync() => StartWithAsync("");

    /// <summary>Restarts the server on a loopback port with TLS, and returns the port.</summary>
    public async Task<int> RestartWithTlsAsync(string certificate, string key)
    {
        await QueryAsync(ConnectionTo("postgres"), $"""
            COPY (SELECT unnest(string_to_array('{certificate}', chr(10))))
                TO PROGRAM 'cat > server.crt';
            COPY (SELECT unnest(string_to_array('{key}', chr(10))))
                TO PROGRAM 'umask 077; cat > server.key';
            """);
        await KillAsync();
        int port;
        using (var probe = new TcpListener(IPAddress.Loopback, 0))
        {
            probe.Start();
            port = ((IPEndPoint)probe.LocalEndpoint).Port;
        }

        await StartWithAsync($"-h 127.0.0.1 -p {port} -l");
        return port;
    }

    /// <summary>Ends all its processes at once: the next start is a recovery.</summary>
    public Task KillAsync() => RunAsync("pg_ctl", "stop", "-m", "immediate");

    /// <summary>Starts a copy of this server that follows it by streaming replication.</summary>
    public async Task<PostgresServer> CreateStandbyAsync()
    {
        var standby = new PostgresServer { Installation = Installation };
        await standby.RunAsync(
            "pg_basebackup", "-h", _folder, "-U", "gossip", "--write-recovery-conf",
            "--checkpoint=fast", "--no-sync");

        // The copy includes the lock of this server's socket, which names a running process.
        File.Delete($"{standby._folder}/.s.PGSQL.5432.lock");
        await standby.StartAsync();
        return standby;
    }

    /// <summary>Makes a standby writable, after it has replayed all that it has received.</summary>
    public Task PromoteAsync() => RunAsync("pg_ctl", "promote");

    /// <summary>Changes a setting. Open sessions get it a moment later.</summary>
    public async Task ConfigureAsync(string setting, string value)
    {
        await QueryAsync($"ALTER SYSTEM SET {setting} = '{value}'");
        await QueryAsync("SELECT pg_reload_conf()");
    }

    /// <summary>Runs a statement as the administrator, in the default database.</summary>
    public Task<object?> QueryAsync(string sql) => QueryAsync(DefaultDatabase, sql);

    /// <summary>Returns the connection string of a new, empty database.</summary>
    public async Task<string> CreateDatabaseAsync()
    {
        var name = $"test{Interlocked.Increment(ref _databases)}";
        await QueryAsync(ConnectionTo("postgres"), $"CREATE DATABASE {name}");
        return ConnectionTo(name);
    }

    public static async Task<object?> QueryAsync(string database, string sql)
    {
        await using var source = NpgsqlDataSource.Create(database);
        await using var command = source.CreateCommand(sql);
        return await command.ExecuteScalarAsync();
    }

    private Task StartWithAsync(string options) => RunAsync(
        "pg_ctl", "start", "-l", $"{_folder}/log",
        "-o", $"-c fsync={UsesFsync} -h '{Address}' -k '{_folder}' {options}");

    private string ConnectionTo(string database) =>
        $"Host={_folder};Database={database};Username=gossip;Timeout=120;Command Timeout=120";

    private async Task RunAsync(string program, params string[] arguments)
    {
        using var run = Process.Start(new ProcessStartInfo(
            Path.Combine(Installation!, program), ["-D", _folder, .. arguments])
        {
            UserName = Environment.IsPrivilegedProcess ? "nobody" : "", // It refuses to be root.
            WorkingDirectory = "/",
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var errors = await run.StandardError.ReadToEndAsync();
        await run.WaitForExitAsync();
        if (run.ExitCode != 0)
        {
            throw new InvalidOperationException($"{program}: {errors}");
        }
    }
}
