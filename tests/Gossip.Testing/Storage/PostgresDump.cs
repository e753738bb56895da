using System.Diagnostics;
using Npgsql;

namespace Gossip.Tests.Storage;

/// <summary>Restores the output of pg_dump.</summary>
internal static class PostgresDump
{
    public static async Task LoadAsync(string connection, string dump)
    {
        var database = new NpgsqlConnectionStringBuilder(connection);
        string[] arguments =
        [
            "-X", "-q", "-v", "ON_ERROR_STOP=1", "-o", $"{dump}.out", "-f", dump,
            "-h", database.Host!, "-U", database.Username!, database.Database!,
        ];
        using var psql = Process.Start(
            new ProcessStartInfo(Path.Combine(PostgresServer.Programs!, "psql"), arguments)
            {
                RedirectStandardError = true,
            })!;
        var errors = await psql.StandardError.ReadToEndAsync();
        await psql.WaitForExitAsync();
        if (psql.ExitCode != 0)
        {
            throw new InvalidOperationException($"psql: {errors}");
        }
    }
}
