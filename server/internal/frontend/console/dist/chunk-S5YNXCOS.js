import{qb as o,rb as r,sb as m,tb as p}from"./app.js";export{p as ProblemCards,m as bySubject,o as isAboutNodes,r as toneOf};
