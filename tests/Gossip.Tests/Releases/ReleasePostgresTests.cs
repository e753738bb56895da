using System.Diagnostics;
using Gossip.Tests.Storage;
using Npgsql;

namespace Gossip.Tests.Releases;

/// <summary>The current build opens the PostgreSQL database of each release.</summary>
public sealed class ReleasePostgresTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    [StoreFact]
    public Task The_database_of_50a6274_has_everything_that_it_read_back() =>
        CompareAsync("50a6274/postgres");

    private async Task CompareAsync(string name)
    {
        using var fixture = new ReleaseFixture(name);
        fixture.Database = await server.CreateDatabaseAsync();
        await LoadAsync(new(fixture.Database), fixture.FileOf("dump.sql"));

        await ReleaseComparison.RunAsync(fixture, ReleaseFixture.ReportOf(name));
    }

    private static async Task LoadAsync(NpgsqlConnectionStringBuilder database, string dump)
    {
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
        Assert.True(psql.ExitCode == 0, $"psql: {errors}");
    }
}
