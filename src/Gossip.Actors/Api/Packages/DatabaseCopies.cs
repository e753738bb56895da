using System.Data.Common;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace Gossip.Actors.Api.Packages;

/// <summary>Lets a package apply the <see cref="CopyGuard"/> to its own tables.</summary>
internal static class DatabaseCopies
{
    /// <inheritdoc cref="CopyGuard.IdentifyInPostgres"/>
    public static string IdentifyInPostgres(string table) => CopyGuard.IdentifyInPostgres(table);

    /// <summary>Names a database as the node does, so that one choice applies to both.</summary>
    /// <param name="host">The application's host.</param>
    /// <param name="connection">A connection to the database.</param>
    /// <param name="identity">Null for a database that is a file, or has no known identity.</param>
    /// <param name="records">The environments that have used the database.</param>
    /// <exception cref="GossipException">store-copied.</exception>
    public static (string Name, string Signs, bool Clears, bool Keeps) Judge(
        HostBuilderContext host, DbConnection connection, string? identity,
        IReadOnlyList<(string Name, string Signs)> records)
    {
        var address = connection is NpgsqlConnection
            ? PostgresConnector.NameOf(new(connection.ConnectionString))
            : $"{connection.DataSource}/{connection.Database}";
        if (identity is null && File.Exists(connection.DataSource))
        {
            address = Path.GetFullPath(connection.DataSource);
            var file = FileIdentity.Of(address);
            identity = $"{file.Inode}|{file.Machine}";
        }

        var (name, signs, choice) = CopyGuard.Of(host)!.Judge(address, identity ?? "", records);
        return (name, signs, choice == CopyChoice.Clear, choice == CopyChoice.Keep);
    }
}
