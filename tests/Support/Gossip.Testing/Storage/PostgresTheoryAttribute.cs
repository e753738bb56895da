using Xunit;

namespace Gossip.Tests.Storage;

/// <summary>A theory that is skipped if PostgreSQL is not installed.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class PostgresTheoryAttribute : TheoryAttribute
{
    public PostgresTheoryAttribute() => Skip = PostgresServer.Programs is null
        ? "There is no PostgreSQL server: apt-get install postgresql"
        : null;
}
