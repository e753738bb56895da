using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Gossip.Tests.Nodes;
using MySqlConnector;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>A real server for the tests of one class, in a folder of its own.</summary>
public sealed class MariaDbServer : IAsyncLifetime
{
    private const string Program = "/usr/sbin/mariadbd";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gossip-maria-");
    private Process? _server;
    private int _port;

    public static bool IsInstalled => File.Exists(Program);

    private string Socket => Path.Combine(_folder.FullName, "socket");

    public async Task InitializeAsync()
    {
        if (!IsInstalled)
        {
            return;
        }

        // Oracle's driver cannot connect to a Unix socket asynchronously.
        using (var probe = new TcpListener(IPAddress.Loopback, 0))
        {
            probe.Start();
            _port = ((IPEndPoint)probe.LocalEndpoint).Port;
        }

        // Without accounts, the server needs no system tables. The collation is Debian's default.
        _server = Process.Start(new ProcessStartInfo(
            Program,
            [
                "--no-defaults", $"--datadir={_folder.FullName}", $"--socket={Socket}",
                $"--user={Environment.UserName}", "--skip-grant-tables",
                "--bind-address=127.0.0.1", $"--port={_port}", "--skip-name-resolve",
                "--character-set-server=utf8mb4", "--collation-server=utf8mb4_general_ci",
                "--innodb-log-file-size=16M", "--innodb-flush-log-at-trx-commit=0",

                // Oracle's driver cannot connect otherwise.
                "--old-mode=NO_NULL_COLLATION_IDS",
                $"--log-error={Path.Combine(_folder.FullName, "log")}",
            ]));
        await Cluster.UntilAsync(
            async () => await Record.ExceptionAsync(() => RunAsync("SELECT 1")) is null,
            () => File.ReadAllText(Path.Combine(_folder.FullName, "log")));
    }

    public async Task DisposeAsync()
    {
        if (_server is not null)
        {
            _server.Kill();
            await _server.WaitForExitAsync();
            _server.Dispose();
        }

        _folder.Delete(recursive: true);
    }

    /// <summary>Returns the connection string of a new, empty database.</summary>
    public async Task<string> CreateDatabaseAsync()
    {
        var name = $"test{Guid.CreateVersion7():N}";
        await RunAsync($"CREATE DATABASE {name}");
        return ConnectionTo(name);
    }

    private string ConnectionTo(string database) =>
        $"Server=127.0.0.1;Port={_port};User=root;Database={database};SslMode=Disabled";

    private async Task RunAsync(string sql)
    {
        await using var connection = new MySqlConnection($"{ConnectionTo("")};Pooling=false");
        await connection.OpenAsync();
        await using var command = new MySqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync();
    }
}
