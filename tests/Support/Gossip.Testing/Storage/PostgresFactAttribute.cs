using Xunit;

namespace Gossip.Tests.Storage;

/// <summary>A test that is skipped if PostgreSQL is not installed.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class PostgresFactAttribute : FactAttribute
{
    public PostgresFactAttribute() => Skip = PostgresServer.Programs is null
        ? "There is no PostgreSQL server: apt-get install postgresql"
        : null;
}
