module github.com/hashicorp/raft

go 1.27.0
