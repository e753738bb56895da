using System.Reflection;
using Gossip.Tests.Storage;
using Xunit.Sdk;

namespace Gossip.EntityFrameworkCore.Tests;

public enum Provider
{
    Sqlite,
    Postgres,
}

/// <summary>Runs a theory on one kind of database, if that is installed.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
public sealed class OnAttribute(Provider provider) : DataAttribute
{
    public override string? Skip => provider == Provider.Postgres && PostgresServer.Programs is null
        ? "There is no PostgreSQL server: apt-get install postgresql"
        : null;

    public override IEnumerable<object[]> GetData(MethodInfo testMethod) => [[provider]];
}
