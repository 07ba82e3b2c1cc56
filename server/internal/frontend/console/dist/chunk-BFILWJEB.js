import{a as o,b as r,c as m}from"./chunk-OR3OM6FI.js";import"./app.js";export{r as Unbound,m as UnboundPage,o as unboundText};
