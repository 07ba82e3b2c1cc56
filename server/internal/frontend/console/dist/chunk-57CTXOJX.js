import{a as o,b as r,c as m}from"./chunk-SZZRDCIF.js";import"./app.js";export{r as Unbound,m as UnboundPage,o as unboundText};
