#!/usr/bin/env bash
# SQLite 3.53.4 (SQLitePCLRaw.bundle_e_sqlite3 3.0.5, Microsoft.Data.Sqlite 10.0.12): overwriting a
# row with PRAGMA secure_delete=ON does not remove it from the file if it was inserted with OFF.
#
# secure_delete is said to overwrite deleted content with zeros, so turning it on for the one
# statement that erases looks like enough. But inserting moves earlier rows between pages, and with
# OFF those moves leave copies in free space that no later UPDATE touches. Only a connection that
# had it ON while it inserted leaves nothing.
#
# Seen: forty rows of 750 letters S, all overwritten with ON: 3716 S left in the file when they were
# inserted with OFF, 1 when with ON (the S of SQLite's own header).
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cat > erase.csproj <<'XML'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net11.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
  </PropertyGroup>
  <ItemGroup>
    <PackageReference Include="Microsoft.Data.Sqlite.Core" Version="[10.0.12]" />
    <PackageReference Include="SQLitePCLRaw.bundle_e_sqlite3" Version="[3.0.5]" />
  </ItemGroup>
</Project>
XML
cat > Program.cs <<'CS'
using Microsoft.Data.Sqlite;

SQLitePCL.Batteries_V2.Init();
Console.WriteLine($"OFF {Left("OFF")} ON {Left("ON")}");

static int Left(string whileInserting)
{
    var file = $"{whileInserting}.db";
    using (var connection = new SqliteConnection($"Data Source={file};Pooling=False"))
    {
        connection.Open();
        Run(connection, "CREATE TABLE notes(id INTEGER PRIMARY KEY, text TEXT)");
        Run(connection, $"PRAGMA secure_delete={whileInserting}");
        for (var i = 0; i < 40; i++)
        {
            Run(connection, $"INSERT INTO notes(text) VALUES('{new string('S', 750)}')");
        }

        Run(connection, "PRAGMA secure_delete=ON");
        Run(connection, "UPDATE notes SET text=''");
    }

    return File.ReadAllBytes(file).Count(b => b == (byte)'S');
}

static void Run(SqliteConnection connection, string sql)
{
    using var command = connection.CreateCommand();
    command.CommandText = sql;
    command.ExecuteNonQuery();
}
CS
dotnet build -c Release -o out --nologo -v quiet
left=$(dotnet out/erase.dll)
echo "letters left: $left"
[[ $left == "OFF 3716 ON 1" ]] || { echo "changed"; exit 1; }
echo "as described"
